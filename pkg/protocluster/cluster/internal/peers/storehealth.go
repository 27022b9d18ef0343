package peers

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/peermsg"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/roster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/watchable"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/clusterpb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
)

const (
	// accessPatience is how long a store must fail here and work elsewhere. It exceeds the time by which one member may
	// reconnect later than the others after an outage.
	accessPatience = 12 * time.Second
	// checkEvery is the pause between two checks of a store.
	checkEvery = time.Second
	// askTimeout is the time allowed for another member's answer.
	askTimeout = 2 * time.Second
	// askAtOnce is how many members are asked together. If none of them works, the search for substitutes ends, so that an outage
	// doesn't make every member ask all the others.
	askAtOnce = 5
)

// errNoAccess is wrapped by the cause that Access reports.
var errNoAccess = errors.New("this member cannot reach a state store that other members can")

// StoreHealth finds out whether this member has lost a state store that most members have. That is so if the store has answered none of
// its calls for accessPatience, while it had substitutes that worked throughout: a majority of the members and of the voters, which
// includes a host of each of its kinds. They can remove it from the view, and at least two members remain.
// A substitute works if each of its stores does (store.go). A voter must also be able to read the view store.
//
// All of its kinds count, because a member can only step aside as a whole. Members identify a store by a kind that uses it.
// Access makes no calls of its own until one of the member's has failed.
type StoreHealth struct {
	Config
	Clock *Clock // the other reason for which a member with state steps aside

	sealed LeasedMembership
	stores []store
	failed func() uint64           // the number of the member's failed calls to any store
	lost   *watchable.Value[error] // why the member should step aside, or nil
}

// NewStoreHealth returns an Access for the member's kinds with state, by name. The function failed counts the failed calls to their stores.
func NewStoreHealth(c Config, sealed LeasedMembership, kinds map[string]grains.Persistence, failed func() uint64) *StoreHealth {
	stores := storesOf(kinds)
	return &StoreHealth{
		Config: c,
		Clock:  newClock(c, stores),
		sealed: sealed,
		stores: stores,
		failed: failed,
		lost:   watchable.New[error](nil),
	}
}

// Lost returns why this member has to step aside, or nil. That includes a wrong clock.
func (a *StoreHealth) Lost() error {
	cause, _ := a.lost.Load()
	return cmp.Or(a.Clock.Wrong(), cause)
}

// watch keeps a.lost up to date until ctx is done.
func (a *StoreHealth) watch(ctx context.Context) {
	var seen uint64
	for len(a.stores) > 0 && background.Sleep(ctx, checkEvery) {
		if a.failed() == seen {
			continue
		}
		seen = a.failed()
		for _, s := range a.stores {
			if err := a.confirmLoss(ctx, s); err != nil {
				a.lost.Store(fmt.Errorf("%w: kind %q: %w", errNoAccess, s.kinds[0], err))
				s.awaitAnswer(ctx)
				a.lost.Store(nil)
			}
		}
	}
}

// confirmLoss returns the error of s once this member alone has lost it. It returns nil at the first sign to the contrary.
func (a *StoreHealth) confirmLoss(ctx context.Context, s store) error {
	answers := s.answers()
	substitutes := others(a.Roster)
	var since time.Time // when the substitutes first reported that the store works
	for len(substitutes) > 0 && background.Sleep(ctx, checkEvery) && s.answers() == answers {
		err := s.ping(ctx)
		if err == nil || s.answers() != answers {
			return nil
		}
		substitutes = a.substitutesAmong(ctx, substitutes)
		switch {
		case len(substitutes) == 0, a.Roster.Self().Status != roster.Up:
			return nil
		case since.IsZero():
			since = time.Now()
		case time.Since(since) >= accessPatience:
			return err
		}
	}
	return nil
}

// awaitReturn waits until Lost returns nil or ctx is done.
func (a *StoreHealth) awaitReturn(ctx context.Context) {
	for ctx.Err() == nil {
		_, accessChanged := a.lost.Load()
		_, clockChanged := a.Clock.state.Load()
		if a.Lost() == nil {
			return
		}
		select {
		case <-accessChanged:
		case <-clockChanged:
		case <-ctx.Done():
		}
	}
}

// substitutesAmong returns enough working candidates to replace this member, or nil if it finds too few.
func (a *StoreHealth) substitutesAmong(ctx context.Context, candidates []roster.Member) (found []roster.Member) {
	if !a.canReplace(candidates) {
		return nil
	}
	for batch := range slices.Chunk(candidates, askAtOnce) {
		working := a.working(ctx, batch)
		if len(working) == 0 {
			return nil
		}
		if found = append(found, working...); a.canReplace(found) {
			return found
		}
	}
	return nil
}

// canReplace reports whether members are a majority of the view and of its voters, and together host all of this member's kinds.
func (a *StoreHealth) canReplace(members []roster.Member) bool {
	voters, votes := a.sealed.Voters(), 0
	for _, m := range members {
		if slices.Contains(voters, m.ID) {
			votes++
		}
	}
	mostMembers := 2*len(members) > len(a.Roster.View().Members)
	mostVoters := !a.sealed.Active() || 2*votes > len(voters)
	return mostMembers && mostVoters && a.canTakeOver(members)
}

// canTakeOver reports whether there are members, and they together host all of this member's kinds.
func (c Config) canTakeOver(members []roster.Member) bool {
	unhosted := slices.DeleteFunc(slices.Clone(c.Roster.Self().Kinds), grains.IsDelivery)
	for _, m := range members {
		unhosted = slices.DeleteFunc(unhosted, func(kind string) bool { return slices.Contains(m.Kinds, kind) })
	}
	return len(members) > 0 && len(unhosted) == 0
}

// working returns those of members that answer that all of their kinds are servable.
func (a *StoreHealth) working(ctx context.Context, members []roster.Member) (working []roster.Member) {
	for i, reply := range a.askAll(ctx, members, peermsg.GetServableKinds()) {
		servable := reply.GetServable()
		cannotServe := func(kind string) bool { return !slices.Contains(servable, kind) }
		if len(servable) > 0 && !slices.ContainsFunc(members[i].Kinds, cannotServe) {
			working = append(working, members[i])
		}
	}
	return working
}

// askAll sends query to members concurrently, and returns their replies. That of a member is nil if it hasn't answered in askTimeout.
func (c Config) askAll(ctx context.Context, members []roster.Member, query *peermsg.Query) []*clusterpb.ContractReply {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()

	replies := make([]*clusterpb.ContractReply, len(members))
	var asked sync.WaitGroup
	for i, m := range members {
		asked.Go(func() {
			replies[i], _ = actor.Ask[*clusterpb.ContractReply](ctx, c.System, roster.Endpoint(m.Address), query)
		})
	}
	asked.Wait()
	return replies
}

// servable returns the kinds that this member could take over: those that have no store, or one that works. A voter that cannot read
// the view store returns none, because it could not remove the member that asks.
func (a *StoreHealth) servable(ctx context.Context) []string {
	self := a.Roster.Self()
	isVoter := slices.Contains(a.sealed.Voters(), self.ID)
	if self.Status != roster.Up || isVoter && !a.sealed.ReadsStore(ctx) {
		return nil
	}
	kinds := slices.Clone(self.Kinds)
	for _, s := range a.stores {
		if !s.works(ctx) {
			kinds = slices.DeleteFunc(kinds, func(kind string) bool { return slices.Contains(s.kinds, kind) })
		}
	}
	return kinds
}
