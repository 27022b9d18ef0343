package cluster

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/background"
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
	// dialTimeout is the time allowed for connecting to a departing member.
	dialTimeout = time.Second
	// dialProbes is the number of members that are asked to dial a joining member.
	dialProbes = 3
)

// reachability monitors whether other members can dial this one, and reacts when they
// cannot.
type reachability struct{ node *node }

// watch makes this member step aside while the others cannot dial it, so that its
// identities move to reachable members. Such a member may still work over outgoing and
// established connections, but a node that needs a new connection, such as a new client,
// could not reach its actors.
func (r *reachability) watch(ctx context.Context) {
	n := r.node
	n.tasks.Go("redirect", r.redirect)
	if n.client {
		return
	}
	rest, back := minStepAside, time.Now()
	for cause := r.verdict(ctx, true); cause != nil; cause = r.verdict(ctx, true) {
		if time.Since(back) > maxStepAside {
			rest = minStepAside
		}
		n.Logger().Warn("cluster: other members cannot reach this member; moving its actors elsewhere until they can",
			"address", n.Self().Address, "cause", cause)
		r.stepAside(ctx)
		if !background.Sleep(ctx, rest) {
			return
		}
		_ = r.verdict(ctx, false) // always nil when waiting for recovery
		if r.prove(ctx) != nil {
			return // ctx is done
		}
		r.stepBack()
		back, rest = time.Now(), min(2*rest, maxStepAside)
		n.Logger().Info("cluster: this member is reachable again and has resumed hosting actors", "address", n.Self().Address)
	}
}

// redirect reroutes messages that are waiting for a connection to a member that has
// stepped aside. In a sealed view, such a member is indistinguishable from a departing
// one, which can still be dialed, so redirect allows time for the dial first.
func (r *reachability) redirect(ctx context.Context) {
	n := r.node
	before := new(View)
	for view := range n.cluster.Views(ctx) {
		for _, m := range view.Members {
			if old, _ := before.Member(m.ID); old.Status != Up || m.Status == Up {
				continue
			}
			if m.Status == Joining {
				n.remote.Redirect(m.Address, errors.New("the member has stepped aside"))
				continue
			}
			n.tasks.Go("redirect", func(ctx context.Context) {
				if !background.Sleep(ctx, dialTimeout) {
					return
				}
				if now, in := n.View().Member(m.ID); in && now.Status == Leaving {
					n.remote.Redirect(m.Address, errors.New("the member is leaving"))
				}
			})
		}
		before = view
	}
}

// verdict waits until the other members report that they cannot dial this node and
// returns the reason. If against is false, it waits until they can. It returns nil when
// ctx is done.
func (r *reachability) verdict(ctx context.Context, against bool) error {
	n := r.node
	for ctx.Err() == nil {
		look, cause := n.remote.Unreached()
		if (cause != nil) == against {
			background.Sleep(ctx, settling)
			if _, cause = n.remote.Unreached(); (cause != nil) == against {
				return cause
			}
			continue
		}
		select {
		case <-look:
		case <-ctx.Done():
		}
	}
	return nil
}

// stepAside hands this member's identities to other members. With a view store, the
// member stays in the view until all of its activations have stopped, so that the new
// owners wait for them. A strict handler that never returns therefore blocks stepAside.
func (r *reachability) stepAside(ctx context.Context) {
	n := r.node
	n.become(Joining)
	s := n.strict.membership.Load()
	if s == nil {
		return
	}
	s.StepAside()
	if n.awaitView(ctx, "", func(v *View) bool { return !n.seen(Up, Joining)(v) }) != nil || !n.seen(Leaving)(n.View()) {
		return // the node is stopping, or the others have already removed it
	}
	if !n.activations.displace(ctx) {
		return
	}
	bounded, cancel := context.WithTimeout(ctx, endTimeout)
	defer cancel()
	n.activations.gone(bounded, n.activations.eventual())
	s.Drained()
}

func (r *reachability) stepBack() {
	n := r.node
	if s := n.strict.membership.Load(); s != nil {
		s.StepBack()
	}
	n.become(Up)
}

// prove waits until another member has successfully dialed this one, or there are no
// other members. With a view store, the membership protocol performs this check instead.
func (r *reachability) prove(ctx context.Context) error {
	n := r.node
	if n.strict.membership.Load() != nil {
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
// answers, since older versions do not support the request.
func (r *reachability) proven(ctx context.Context) error {
	n := r.node
	others := slices.DeleteFunc(slices.Clone(n.View().Members), func(m Member) bool { return m.ID == n.Self().ID || m.Status != Up })
	if len(others) == 0 {
		return nil
	}
	rand.Shuffle(len(others), func(i, j int) { others[i], others[j] = others[j], others[i] })
	others = others[:min(len(others), dialProbes)]
	ctx, cancel := context.WithTimeout(ctx, minStepAside)
	defer cancel()
	errs := make([]error, len(others))
	var asked sync.WaitGroup
	var reached atomic.Bool
	for i, m := range others {
		asked.Go(func() {
			proven, err := n.remote.Prove(ctx, m.Address)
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

// obstacle returns the current connectivity problem between this node and others, or nil.
func (r *reachability) obstacle() error {
	n := r.node
	if n.remote == nil {
		return nil
	}
	if _, cause := n.remote.Unreached(); cause != nil {
		return cause
	}
	if s := n.strict.membership.Load(); s != nil {
		return s.Obstacle()
	}
	return nil
}
