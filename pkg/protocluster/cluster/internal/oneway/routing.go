package oneway

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/roster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/window"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/backoff"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
)

const (
	minPause, maxPause = 5 * time.Millisecond, 250 * time.Millisecond
	maxFailingPause    = time.Minute // a start may be costly or have side effects

	warnAfter    = 25 // failures in a row, which take a few seconds
	warnInterval = 10 * time.Second
)

// pause backs off after the given number of failures in a row, for at most limit. It returns false if ctx is done.
func pause(ctx context.Context, failures int, limit time.Duration) bool {
	if failures <= 0 {
		return ctx.Err() == nil
	}
	return background.Sleep(ctx, backoff.Half(backoff.Delay(failures, minPause, limit)))
}

// FullPause returns the longest pause between two attempts to find room, on a node that makes them for n grains. It is short while n is
// small, or the node that has just found room would take all that appears before another node's next attempt.
func FullPause(n int) time.Duration {
	return min(max(time.Duration(n)*time.Millisecond, 20*time.Millisecond), time.Second)
}

// fullPause returns the FullPause for the window's queues and the handlers that wait for them.
func (s *Sender) fullPause() time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	return FullPause(s.window.Len() + len(s.cycles.waits))
}

// startRouting starts the goroutine that routes or drops an unrouted queue, unless the sender has stopped. s.mu must be held.
func (s *Sender) startRouting(unrouted window.Unrouted[key]) bool {
	return !s.stopped && s.tasks.Go("route", func(ctx context.Context) {
		address, err := s.findHost(ctx, unrouted)
		if errors.Is(err, errUnhosted) {
			s.awaitHost(ctx, unrouted)
			return
		}
		if err == nil {
			err = s.route(unrouted.Grain, address)
		}
		if err != nil {
			s.drop(unrouted.Grain, err)
		}
	}) != nil
}

// findHost returns the address to which the messages of an unrouted queue should go next. They must be given up if it fails, unless
// the error is errUnhosted.
func (s *Sender) findHost(ctx context.Context, unrouted window.Unrouted[key]) (string, error) {
	k, failures, limit := unrouted.Grain, unrouted.Refusals, maxPause
	needsLookup := false
	if errors.Is(unrouted.Refusal, window.ErrElsewhere) {
		s.Uncache(k.id)
		needsLookup = !k.forwarded // the new owner would answer only once it has the forwarded messages
		failures--
	} else if errors.Is(unrouted.Refusal, window.ErrFull) {
		limit = s.fullPause()
	}

	for ; pause(ctx, failures, limit); failures++ {
		if s.closing.Load() && !s.mayBeHosted(k.id.Kind) {
			return "", fmt.Errorf("cluster: this node is leaving, and no other member hosts kind %q: %w", k.id.Kind, actor.ErrNotDelivered)
		}
		if !s.isListed(k.id.Kind) {
			return "", errUnhosted
		}
		if needsLookup {
			if err := s.lookUp(ctx, k, failures); err != nil {
				return "", err
			}
		}
		if address := s.Route(ctx, k.id); address != "" {
			return address, nil
		}
		needsLookup = true
	}
	return "", errStopped
}

// lookUp waits for the grain of k to become active, which is what ends a move. It returns only a permanent error, because the owner
// takes the messages for a grain that is failing to start, as long as it has room for such grains.
func (s *Sender) lookUp(ctx context.Context, k key, failures int) error {
	err := s.LookUp(ctx, k.id)
	if err == nil || errors.Is(err, actor.ErrPermanent) {
		return err
	}

	ownFault := s.IsOwnFault(err)
	if (failures >= warnAfter || ownFault) && s.warnedHeld.Allow(warnInterval) {
		s.System.Logger().Warn("cluster: one-way messages are waiting on this node, because no member takes them yet",
			"identity", k.id.Text(), "cause", err)
	}
	if ownFault {
		s.anyFailing.Store(true)
		s.update("", func() report {
			s.window.MarkFailing(k)
			return report{}
		})
		pause(ctx, failures, maxFailingPause)
	}
	return nil
}

// NeedsStart reports whether a grain of the given kind must start before this node accepts a message for it. That is so while the
// messages for grains whose starts have failed use up their part of the window.
func (s *Sender) NeedsStart(kind string) bool {
	if !s.anyFailing.Load() {
		return false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.window.Failing(kind) >= maxFailing
}

// mayBeHosted reports whether a member hosts kind, or is about to.
func (s *Sender) mayBeHosted(kind string) bool {
	return slices.ContainsFunc(s.Roster.View().Members, func(m roster.Member) bool {
		return m.Status <= roster.Up && slices.Contains(m.Kinds, kind)
	})
}

func (s *Sender) route(k key, address string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.stopped {
		return errStopped
	}
	s.window.Route(k, address)
	s.wakeHostSender(address)
	return nil
}

// drop gives up the messages of an unrouted queue.
func (s *Sender) drop(k key, why error) {
	count := 0
	s.update("", func() report {
		r := s.window.Drop(k, why)
		count = len(r.Rejected)
		return r
	})
	if s.warnedDropped.Allow(warnInterval) {
		s.System.Logger().Warn("cluster: dropped one-way messages, because no member could take them",
			"identity", k.id.Text(), "count", count, "cause", why)
	}
}

// reportRejected publishes dead letters for messages that were meant for the member at address.
func (s *Sender) reportRejected(address string, rejected []window.Rejection[*wire.EncodedMessage]) {
	for _, r := range s.countRevoked(rejected) {
		e, raw := s.envelope(r.Message), r.Message.Raw()
		var err error
		if e.Message, err = s.Remote.Types().Decode(raw.Type, raw.Payload); err != nil {
			e.Message = wire.Bounced{Type: raw.Type}
		}
		s.System.Internal(hooks.Key{}).Refuse(actor.NewPID(address, r.Message.Target), e, r.Err)
	}
}

// reportUnknown counts and logs messages that the member at address may or may not have taken.
func (s *Sender) reportUnknown(address string, unknown []*wire.EncodedMessage) {
	if len(unknown) == 0 {
		return
	}
	s.Counters.UnknownSends.Add(uint64(len(unknown)))
	s.System.Logger().Warn("cluster: one-way messages may be lost, because their host has not confirmed them; "+
		"use state.Post for messages that must survive a crash", "host", address, "count", len(unknown), "first", unknown[0].Target)
}

// envelope returns the message of p, still encoded, with its sender and metadata.
func (s *Sender) envelope(p *wire.EncodedMessage) actor.Envelope {
	e := actor.Envelope{Message: p.Raw(), Meta: p.Meta}
	if p.Sender != "" {
		e.Sender = actor.NewPID(s.System.Address(), p.Sender)
	}
	return e
}
