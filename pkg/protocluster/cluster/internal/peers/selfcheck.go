package peers

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/roster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
)

const (
	// settling is how long other members must consistently report that they cannot dial a
	// member before it acts on that.
	settling = 250 * time.Millisecond
	// minStepAside is the minimum time for which an unreachable member steps aside. It
	// doubles on each recurrence up to maxStepAside, and resets once the member has been
	// healthy for that long.
	minStepAside = 5 * time.Second
	maxStepAside = 2 * time.Minute
	// A member that has lost its state store waits for leaveTime to leave the view, and then for removalTime to be removed.
	// With the removal delay added, that allows for one new view, in which the others start counting again.
	leaveTime   = time.Second
	removalTime = 7 * time.Second
	// dialTimeout is the time allowed for connecting to a departing member.
	dialTimeout = time.Second
	// fallbackTimeout is the time allowed for finding that a member cannot be dialed, and
	// falling back to a connection that the member opened.
	fallbackTimeout = 1500 * time.Millisecond
	// dialProbes is the number of members that are asked to dial a joining member.
	dialProbes = 3
)

// SelfCheck makes this member step aside while the others cannot dial it, it alone cannot reach a state store, or
// its clock is wrong and others can take over.
type SelfCheck struct {
	Config
	Membership  LeasedMembership
	StoreHealth *StoreHealth

	RemovalDelay time.Duration // see cluster.WithRemovalDelay
}

// LeasedMembership is the part of the membership protocol that lets a member step aside. Its methods
// do nothing unless Active returns true.
type LeasedMembership interface {
	Active() bool
	Voters() []string
	ReadsStore(ctx context.Context) bool
	StayOut(out bool)
	FollowViews(ctx context.Context)
	StepAside(ctx context.Context)
	Forfeit(ctx context.Context)
	StepBack()
}

// Watch makes this member step aside while the others cannot dial it, so that its
// identities move to reachable members. Such a member may still work over outgoing and
// established connections, but a node that needs a new connection, such as a new client,
// could not reach its actors. Watch does the same while [StoreHealth.Lost] returns an error.
func (r *SelfCheck) Watch(ctx context.Context) {
	r.Tasks.Go("redirect", r.redirect)
	if r.Roster.Client {
		return
	}
	r.Tasks.Go("access", r.StoreHealth.watch)
	rest, back := minStepAside, time.Now()
	for cause := r.verdict(ctx, true); cause != nil; cause = r.verdict(ctx, true) {
		if time.Since(back) > maxStepAside {
			rest = minStepAside
		}
		leaving := "cluster: other members cannot reach this member; moving its actors elsewhere until they can"
		returning := "cluster: this member is reachable again and has resumed hosting actors"
		switch {
		case errors.Is(cause, grains.ErrWrongClock):
			leaving = "cluster: this member's clock is wrong; moving its actors elsewhere until it is corrected"
			returning = "cluster: this member has resumed hosting actors"
			r.Membership.StayOut(true)
		case errors.Is(cause, errNoAccess):
			leaving = "cluster: this member cannot reach its state store; moving its actors to members that can"
			returning = "cluster: this member has resumed hosting actors"
			r.Membership.StayOut(true)
			r.Tasks.Go("forfeit", r.forfeit)
		}
		r.System.Logger().Warn(leaving, "address", r.Roster.Self().Address, "cause", cause)
		r.Roster.Become(roster.Joining)
		r.Membership.StepAside(ctx)
		r.waitAside(ctx, cause, rest)
		if ctx.Err() != nil {
			return
		}
		r.Membership.StayOut(false)
		_ = r.verdict(ctx, false) // always nil when waiting for recovery
		if r.CheckDialBack(ctx) != nil {
			return // ctx is done
		}
		r.Membership.StepBack()
		r.Roster.Become(roster.Up)
		back, rest = time.Now(), min(2*rest, maxStepAside)
		r.System.Logger().Info(returning, "address", r.Roster.Self().Address)
	}
}

// waitAside waits for rest, and then until [StoreHealth.Lost] returns nil or ctx is done. A member whose clock is wrong follows the views
// meanwhile, so that its callers still find the hosts, and its votes the winners.
func (r *SelfCheck) waitAside(ctx context.Context, cause error, rest time.Duration) {
	var following sync.WaitGroup
	defer following.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if errors.Is(cause, grains.ErrWrongClock) {
		following.Go(func() { r.Membership.FollowViews(ctx) })
	}

	background.Sleep(ctx, rest)
	r.StoreHealth.awaitReturn(ctx)
}

// forfeit gets this member removed from the view if it cannot leave, as when the database that it has lost also holds the view. It
// tries only once, because the strict kinds that need no store stop too while the member has no lease.
func (r *SelfCheck) forfeit(ctx context.Context) {
	if background.Sleep(ctx, leaveTime) && r.StoreHealth.Lost() != nil {
		attempt, cancel := context.WithTimeout(ctx, removalTime+r.RemovalDelay)
		r.Membership.Forfeit(attempt)
		cancel()
	}
}

// redirect reroutes messages that are waiting for a connection to a member that has
// stepped aside. In a sealed view, such a member is indistinguishable from a departing
// one, which can still be dialed, so redirect allows time for the dial first.
func (r *SelfCheck) redirect(ctx context.Context) {
	before := new(roster.View)
	for view := range r.Roster.Watch(ctx) {
		for _, m := range view.Members {
			if old, _ := before.Member(m.ID); old.Status != roster.Up || m.Status == roster.Up {
				continue
			}
			if m.Status == roster.Joining {
				aside := errors.New("the member has stepped aside")
				r.Remote.Internal(hooks.Key{}).Redirect(m.Address, aside)
				r.redirectLater(m.ID, roster.Joining, fallbackTimeout, aside) // for the handoff's own requests
				continue
			}
			r.redirectLater(m.ID, roster.Leaving, dialTimeout, errors.New("the member is leaving"))
		}
		before = view
	}
}

// redirectLater reroutes the messages that are waiting for a connection to member id after
// delay, if the member then has the given status.
func (r *SelfCheck) redirectLater(id string, status roster.Status, delay time.Duration, reason error) {
	r.Tasks.Go("redirect", func(ctx context.Context) {
		if !background.Sleep(ctx, delay) {
			return
		}
		if m, in := r.Roster.View().Member(id); in && m.Status == status {
			r.Remote.Internal(hooks.Key{}).Redirect(m.Address, reason)
		}
	})
}

// verdict waits until this member has a reason to step aside, and returns it. If against
// is false, it waits until there is none. It returns nil when ctx is done.
func (r *SelfCheck) verdict(ctx context.Context, against bool) error {
	for ctx.Err() == nil {
		look, unreached := r.Remote.Internal(hooks.Key{}).Unreachable()
		_, accessChanged := r.StoreHealth.lost.Load()
		_, clockChanged := r.StoreHealth.Clock.state.Load()
		if (cmp.Or(unreached, r.StoreHealth.Lost()) != nil) == against {
			background.Sleep(ctx, settling)
			_, unreached = r.Remote.Internal(hooks.Key{}).Unreachable()
			if cause := cmp.Or(unreached, r.StoreHealth.Lost()); (cause != nil) == against {
				return cause
			}
			continue
		}
		select {
		case <-look:
		case <-accessChanged:
		case <-clockChanged:
		case <-ctx.Done():
		}
	}
	return nil
}

// CheckDialBack waits until another member has successfully dialed this one, or there are no
// other members. With a view store, the membership protocol performs this check instead.
func (r *SelfCheck) CheckDialBack(ctx context.Context) error {
	if r.Membership.Active() {
		return nil
	}
	for last := error(nil); ; {
		err := r.proven(ctx)
		if err == nil {
			return nil
		}
		if last == nil || ctx.Err() == nil {
			last = err
		}
		if !background.Sleep(ctx, settling) {
			return fmt.Errorf("other members cannot reach this member: %w: %w", last, context.Cause(ctx))
		}
	}
}

// proven asks a few members to dial this one. It succeeds if any of them does, or if none
// reports a result, which is no evidence that this member is unreachable.
func (r *SelfCheck) proven(ctx context.Context) error {
	members := others(r.Roster)
	if len(members) == 0 {
		return nil
	}
	members = members[:min(len(members), dialProbes)]
	ctx, cancel := context.WithTimeout(ctx, minStepAside)
	defer cancel()
	errs := make([]error, len(members))
	var asked sync.WaitGroup
	var reached atomic.Bool
	for i, m := range members {
		asked.Go(func() {
			proven, err := r.Remote.Internal(hooks.Key{}).CheckDialBack(ctx, m.Address)
			if errs[i] = err; proven {
				reached.Store(true)
				cancel()
			}
		})
	}
	asked.Wait()
	if reached.Load() {
		return nil
	}
	return errors.Join(errs...)
}

// others returns the other members that are up, in random order.
func others(r *roster.Roster) []roster.Member {
	self := r.Self().ID
	up := slices.DeleteFunc(slices.Clone(r.View().Members), func(m roster.Member) bool { return m.ID == self || m.Status != roster.Up })
	rand.Shuffle(len(up), func(i, j int) { up[i], up[j] = up[j], up[i] })
	return up
}
