package ownership

import (
	"context"
	"errors"
	"sync"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/activation"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/roster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/clusterpb"
)

// This file is the previous owner's side of the strict protocol.

// release confirms that this node has installed the requested view and no longer hosts the identity, or reports that the
// activation is staying here. The request may also be the staying list of the member at the address from.
func (s *strict) release(ctx context.Context, m *clusterpb.ReleaseRequest, from string) *clusterpb.ReleaseReply {
	id, ok := activation.ParseGrain(m.GetGrain())
	stamp, isList := stampOf(m), len(m.GetStaying()) > 0
	if !ok && !isList || s.placement.Owner == nil {
		return &clusterpb.ReleaseReply{}
	}
	seen := s.Roster.Await(ctx, func(v *roster.View) bool { return v.Stamp == stamp || v.Epoch > stamp.Epoch })
	view := s.Roster.View()
	if !seen || view.Stamp != stamp {
		return &clusterpb.ReleaseReply{}
	}
	if sender, isMember := view.At(from); isList && isMember {
		s.lists.add(sender.ID, m)
	}
	if isList || !s.gone(view, id) {
		return &clusterpb.ReleaseReply{}
	}
	// Any activation from an older view is in the table by now, and this view allows no
	// new one.
	list := s.Table.Only(id, true)
	// An owner of an older release cannot send callers here, so its request ends the stay.
	if staying, _ := s.Table.Stay(list); len(staying) > 0 && m.GetFollowsStays() {
		return &clusterpb.ReleaseReply{Staying: true, Deduplicates: s.Table.Kinds[id.Kind].Deduplicates}
	}
	return &clusterpb.ReleaseReply{Released: s.Table.Finish(ctx, list) && s.sealed.installed().Stamp == stamp}
}

// sendBarrier sends this member's barrier for view once every strict activation that the
// view assigns elsewhere has stopped. It supersedes the barrier of the previous view.
func (s *strict) sendBarrier(view *roster.View) {
	if s.cancelBarrier != nil {
		s.cancelBarrier()
	}
	s.lists.forgetBefore(view.Stamp)
	m := s.sealed.membership.Load()
	if m == nil || view.Stamp.Epoch == 0 {
		return
	}
	s.cancelBarrier = s.Tasks.Go("release", func(ctx context.Context) {
		if s.placement.Owner == nil || s.moveAway(ctx, view) {
			m.Released(view.Stamp, "")
		}
	})
}

// moveAway ends the strict activations that view assigns elsewhere, and waits for them to stop. Once only staying ones are
// left, it sends their list to the other members. It returns false if ctx is done first.
func (s *strict) moveAway(ctx context.Context, view *roster.View) bool {
	moved := func(a *activation.Activation) bool { return a.Strict() && s.gone(view, a.ID) }
	staying, others := s.Table.Stay(s.Table.Filter(moved))
	if finished := s.Table.Finish(ctx, others); !finished || len(staying) == 0 {
		return finished
	}
	ids := make([]identity, len(staying))
	for i, a := range staying {
		ids[i] = a.ID
	}
	list := newStayList(view.Stamp, ids)
	var sending sync.WaitGroup
	defer sending.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	for _, m := range view.Members {
		if m.Status == roster.Up && m.ID != s.Roster.Self().ID {
			sending.Go(func() { s.sendStayList(ctx, m, list, staying) })
		}
	}
	return activation.AwaitStop(ctx, staying)
}

// sendStayList sends list to m. If m can't be reached, it can neither activate its identities nor send callers here. Only the
// barrier, which other members relay, can then help it, so sendStayList ends the stays.
func (s *strict) sendStayList(ctx context.Context, m roster.Member, list *clusterpb.ReleaseRequest, staying []*activation.Activation) {
	bounded, cancel := context.WithTimeout(ctx, handoffTimeout)
	defer cancel()
	_, err := insist(bounded, func() (*clusterpb.ReleaseReply, error) { return s.send(bounded, m, list) })
	if err != nil && ctx.Err() == nil && !errors.Is(err, actor.ErrPermanent) {
		s.System.Logger().Warn("cluster: no longer waiting for running calls, because a member that needs this one's identities is unreachable",
			"address", m.Address, "error", err)
		s.Table.EndStays(staying)
	}
}

// gone reports whether view does not assign id to this member.
func (s *strict) gone(view *roster.View, id identity) bool {
	return s.placement.Owner(view, id).ID != s.Roster.Self().ID
}
