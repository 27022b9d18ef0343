package peers

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/roster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/grains"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/latest"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/clusterpb"
)

const (
	// accessPatience is how long a store must fail here and work elsewhere. It exceeds the time by which one member may
	// reconnect later than the others after an outage.
	accessPatience = 12 * time.Second
	// checkEvery is the pause between two checks of a store.
	checkEvery = time.Second
	// askTimeout is the time allowed for another member's answer.
	askTimeout = 2 * time.Second
	// maxRefusals ends a search for substitutes, so that an outage doesn't make every member ask all the others.
	maxRefusals = 3
)

// errNoAccess is wrapped by the cause that Access reports.
var errNoAccess = errors.New("this member cannot reach a state store that other members can")

// Access finds out whether this member alone has lost a state store. That is so if the store has answered none of its calls for
// accessPatience, while each of its kinds had another host whose store worked throughout. Those hosts are its substitutes.
//
// All of its kinds count, because a member can only step aside as a whole. Members identify a store by a kind that uses it.
// Access makes no calls of its own until one of the member's has failed.
type Access struct {
	Config

	stores []store
	failed func() uint64        // the number of the member's failed calls to any store
	lost   *latest.Value[error] // why the member should step aside, or nil
}

// NewAccess returns an Access for the member's kinds with state, by name. The function failed counts the failed calls to their stores.
func NewAccess(c Config, kinds map[string]grains.Stored, failed func() uint64) *Access {
	return &Access{Config: c, stores: storesOf(kinds), failed: failed, lost: latest.New[error](nil)}
}

// Lost returns why this member has to step aside, or nil.
func (a *Access) Lost() error {
	cause, _ := a.lost.Load()
	return cause
}

// watch keeps a.lost up to date until ctx is done.
func (a *Access) watch(ctx context.Context) {
	var seen uint64
	for len(a.stores) > 0 && background.Sleep(ctx, checkEvery) {
		if a.failed() == seen {
			continue
		}
		seen = a.failed()
		for _, s := range a.stores {
			if err := a.confirmLoss(ctx, s); err != nil {
				a.lost.Store(fmt.Errorf("%w: kind %q: %w", errNoAccess, s.kinds[0], err))
				a.awaitReturn(ctx, s)
				a.lost.Store(nil)
			}
		}
	}
}

// confirmLoss returns the error of s once this member alone has lost it. It returns nil at the first sign to the contrary.
func (a *Access) confirmLoss(ctx context.Context, s store) error {
	answers := s.answers()
	substitutes := others(a.Roster)
	var since time.Time // when the substitutes first reported that the store works
	for len(substitutes) > 0 && background.Sleep(ctx, checkEvery) && s.answers() == answers {
		err := s.ping(ctx)
		if err == nil || s.answers() != answers {
			return nil
		}
		substitutes = a.cover(ctx, substitutes, a.servedBy)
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

// awaitReturn waits until s works, or one of this member's kinds has had no other host for accessPatience. If the other hosts only lose
// the store too, it keeps waiting, because moving the identities back would not help.
func (a *Access) awaitReturn(ctx context.Context, s store) {
	var hosts []roster.Member
	covered := time.Now()
	for time.Since(covered) < accessPatience && background.Sleep(ctx, checkEvery) && !s.works(ctx) {
		if len(hosts) == 0 {
			hosts = others(a.Roster)
		}
		if hosts = a.cover(ctx, hosts, a.hostedBy); len(hosts) > 0 {
			covered = time.Now()
		}
	}
}

// cover returns some candidates that together have all of this member's kinds, according to kindsOf, or nil if it finds none.
func (a *Access) cover(ctx context.Context, candidates []roster.Member, kindsOf func(context.Context, roster.Member) []string,
) (chosen []roster.Member) {
	needed := slices.DeleteFunc(slices.Clone(a.Roster.Self().Kinds), grains.IsDelivery)
	isNeeded := func(kind string) bool { return slices.Contains(needed, kind) }
	refusals := 0
	for _, m := range candidates {
		if refusals == maxRefusals || !slices.ContainsFunc(m.Kinds, isNeeded) {
			continue
		}
		kinds := kindsOf(ctx, m)
		if !slices.ContainsFunc(kinds, isNeeded) {
			refusals++
			continue
		}
		chosen = append(chosen, m)
		needed = slices.DeleteFunc(needed, func(kind string) bool { return slices.Contains(kinds, kind) })
	}
	if len(needed) > 0 {
		return nil
	}
	return chosen
}

// servedBy returns the result of servable on m, or nil if m doesn't answer.
func (a *Access) servedBy(ctx context.Context, m roster.Member) []string {
	reply, _ := a.ask(ctx, m, &clusterpb.ContractRequest{CheckStores: true})
	return reply.GetServable()
}

// hostedBy returns the kinds of m if it answers. The view of a member that has stepped aside may be out of date.
func (a *Access) hostedBy(ctx context.Context, m roster.Member) []string {
	if _, err := a.ask(ctx, m, new(clusterpb.ContractRequest)); err != nil {
		return nil
	}
	return m.Kinds
}

func (a *Access) ask(ctx context.Context, m roster.Member, request *clusterpb.ContractRequest) (*clusterpb.ContractReply, error) {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	return actor.Ask[*clusterpb.ContractReply](ctx, a.System, roster.Endpoint(m.Address), request)
}

// servable returns the kinds that this member could take over: those that have no store, or one that works.
func (a *Access) servable(ctx context.Context) []string {
	self := a.Roster.Self()
	if self.Status != roster.Up {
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
