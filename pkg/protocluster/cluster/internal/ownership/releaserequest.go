package ownership

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/activation"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/peermsg"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/roster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/backoff"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/clusterpb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/membership"
)

// This file sends the messages of a strict handoff. handoff.go decides when to send a release request, and release.go answers it.

// requestRelease asks the member that wanted names to release id in the view that wanted names, and interprets the reply. If viaRelay is
// true, the request goes through a random third member. It returns an error if no reply came.
func (s *strict) requestRelease(ctx context.Context, id identity, wanted membership.Release, viaRelay bool) (releaseResult, error) {
	var result releaseResult // a refusal, until the reply shows otherwise
	view := s.leased.installed()
	previousOwner, isMember := view.Member(wanted.Member)
	if !isMember || view.Stamp != wanted.View { // the view has changed, so the release would be of no use
		return result, nil
	}

	to := previousOwner
	request := peermsg.ReleaseStrict(id.Grain(), wanted.View)
	if viaRelay {
		self := s.Roster.Self().ID
		relays := slices.DeleteFunc(slices.Clone(view.Members), func(m roster.Member) bool { return m.ID == wanted.Member || m.ID == self })
		if len(relays) == 0 {
			return result, nil
		}
		to = relays[rand.IntN(len(relays))]
		request = peermsg.RelayStrict(id.Grain(), wanted.View, &clusterpb.Neighbour{Id: wanted.Member, Address: previousOwner.Address})
	}

	reply, err := s.roundTrip(ctx, to, request) // after an error, reply is nil, and its getters return zero values
	switch {
	case viaRelay && !slices.Contains(reply.GetAlso(), wanted.Member):
		// A relay names the member whose reply it passes on. This reply is the relay's own, so it proves nothing.
	case reply.GetStaying(): // the previous owner defers the handoff
		if reply.GetDeduplicates() { // callers will send their requests there, and must know that those need idempotency keys
			s.NoteDeduplicates(id.Kind, previousOwner.Address)
		}
		result.deferredAt = activation.PID(id, previousOwner.Address)
	case reply.GetReleased():
		result.release = wanted
	}
	return result, err
}

// roundTrip sends request to a member once, and waits for its reply.
func (s *strict) roundTrip(ctx context.Context, to roster.Member, request *clusterpb.ReleaseRequest) (*clusterpb.ReleaseReply, error) {
	return actor.Ask[*clusterpb.ReleaseReply](ctx, s.System, roster.Endpoint(to.Address), request)
}

// minResend and maxResend bound the backoff after a message was lost.
const minResend, maxResend = 10 * time.Millisecond, 250 * time.Millisecond

// retry calls try until it succeeds, it fails permanently or ctx is done. A lost message of a handoff must be sent again. The previous
// owner's barrier would make up for it, but that member withholds its barrier for as long as it defers any handoff.
func retry[T any](ctx context.Context, try func() (T, error)) (T, error) {
	for tries := 1; ; tries++ {
		result, err := try()
		if err == nil || errors.Is(err, actor.ErrPermanent) || !background.Sleep(ctx, backoff.Delay(tries, minResend, maxResend)) {
			return result, err
		}
	}
}
