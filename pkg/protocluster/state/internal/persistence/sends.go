package persistence

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/timers"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
)

// This file keeps the one-way messages of a step until it is saved.

// A step may send maxSentBytes bytes, of which each message takes at least minSendBytes.
const maxSentBytes, minSendBytes = 64 << 20, 256

var errSentTooMuch = fmt.Errorf("%w (%w): the handler's one-way messages exceed 262,144 messages or 64 MiB; call state.Save between them",
	actor.ErrOverloaded, actor.ErrPermanent)

// stepSends holds the messages of one step. replier.mu guards it, and it is in replier.unsent until done is closed.
type stepSends struct {
	all     []grains.HeldSend            // in order; some may have been released or dropped
	waiting map[cluster.Identity]sendsTo // by receiver; those that have not been released
	bytes   int                          // of all
	done    chan struct{}
}

// sendsTo holds the messages of one step for one receiver.
type sendsTo struct {
	messages []grains.HeldSend
	bytes    int
}

// HoldSend implements grains.Persistence.
func (*Kind) HoldSend(ctx context.Context, m grains.HeldSend) error {
	if a := activationOf(ctx); a != nil && a.replier.calledFromHandler(ctx) {
		if held, err := a.replier.holdSend(m, m.Size()); held || err != nil {
			return err
		}
	}
	m.Send()
	return nil
}

// holdSend adds m, which has the given size, to the running step, if there is one.
func (rp *replier) holdSend(m grains.HeldSend, bytes int) (held bool, _ error) {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	s := rp.currentStep
	if s == nil {
		return false, nil
	}
	if s.sends == nil {
		s.sends = &stepSends{waiting: make(map[cluster.Identity]sendsTo), done: make(chan struct{})}
		rp.unsent = append(rp.unsent, s.sends)
	}
	if s.sends.bytes >= maxSentBytes {
		return false, errSentTooMuch
	}

	var to cluster.Identity
	to.Kind, to.Identity = m.Receiver()
	s.sends.all = append(s.sends.all, m)
	earlier := s.sends.waiting[to]
	s.sends.waiting[to] = sendsTo{append(earlier.messages, m), earlier.bytes + bytes}
	s.sends.bytes += max(bytes, minSendBytes)
	return true, nil
}

// UnsavedSends implements grains.Persistence.
func (*Kind) UnsavedSends(ctx context.Context, kind, identity string) (unsaved grains.Unsaved) {
	if a := activationOf(ctx); a != nil {
		unsaved, _ = a.replier.findSends(cluster.Identity{Kind: kind, Identity: identity})
	}
	return unsaved
}

// findSends counts the messages for to. If finished steps have some, saved is closed once those have left.
func (rp *replier) findSends(to cluster.Identity) (unsaved grains.Unsaved, saved <-chan struct{}) {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	for _, sends := range rp.unsent {
		waiting, ok := sends.waiting[to]
		unsaved.Messages += len(waiting.messages)
		unsaved.Bytes += waiting.bytes
		if running := rp.currentStep != nil && rp.currentStep.sends == sends; ok && !running {
			unsaved.Earlier, saved = true, sends.done
		}
	}
	return unsaved, saved
}

// AwaitEarlierSends implements grains.Persistence.
func (*Kind) AwaitEarlierSends(ctx context.Context, until time.Time, kind, identity string) error {
	a := activationOf(ctx)
	if a == nil {
		return nil
	}
	_, saved := a.replier.findSends(cluster.Identity{Kind: kind, Identity: identity})
	if saved == nil {
		return nil
	}

	time.AfterFunc(0, a.batch.commitOverdue)
	ctx, cancel := timers.Bound(ctx, until)
	defer cancel()
	select {
	case <-saved:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("%w: state: earlier one-way messages to the same grain are waiting for their save: %w",
			ctx.Err(), actor.ErrNotDelivered)
	}
}

// ReleaseSends implements grains.Persistence.
func (k *Kind) ReleaseSends(ctx context.Context, until time.Time, kind, identity string) error {
	if k.UnsavedSends(ctx, kind, identity).Messages == 0 {
		return nil
	}
	if err := k.AwaitEarlierSends(ctx, until, kind, identity); err != nil {
		return err
	}
	if a := activationOf(ctx); a != nil && a.replier.calledFromHandler(ctx) {
		a.replier.releaseSends(cluster.Identity{Kind: kind, Identity: identity})
	}
	return nil
}

// releaseSends sends the messages of the running step for to, ahead of its save.
func (rp *replier) releaseSends(to cluster.Identity) {
	rp.mu.Lock()
	s := rp.currentStep
	if s == nil || s.sends == nil || len(s.sends.waiting[to].messages) == 0 {
		rp.mu.Unlock()
		return
	}
	sends := s.sends
	released := sends.waiting[to].messages
	if s.keyed != nil {
		s.keyed.NoteSend()
	}
	rp.mu.Unlock()

	for _, m := range released {
		m.Send()
	}

	rp.mu.Lock()
	defer rp.mu.Unlock()
	if len(sends.waiting[to].messages) == len(released) { // otherwise another goroutine of the handler has added or released some
		delete(sends.waiting, to)
	}
}

// countSends returns the number of messages that s has sent so far.
func (rp *replier) countSends(s *step) int {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	if s.sends == nil {
		return 0
	}
	return len(s.sends.all)
}

// dropSendsAfter drops the messages of s that follow the first n.
func (rp *replier) dropSendsAfter(s *step, n int) {
	var dropped []grains.HeldSend
	rp.mu.Lock()
	if s.sends != nil {
		dropped = s.sends.all[n:]
	}
	rp.mu.Unlock()

	for _, m := range dropped {
		m.Drop(nil)
	}
}

func dropSend(m grains.HeldSend) { m.Drop(nil) }

// takeSends removes and returns the messages of s, which the caller must pass to endSends. The result may be nil.
func (rp *replier) takeSends(s *step) (sends *stepSends) {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	sends, s.sends = s.sends, nil
	return sends
}

// endSends calls end, which sends or drops a message, for those of a finished step. The argument sends may be nil.
func (rp *replier) endSends(sends *stepSends, end func(grains.HeldSend)) {
	if sends == nil {
		return
	}
	for _, m := range sends.all {
		end(m)
	}

	rp.mu.Lock()
	defer rp.mu.Unlock()
	rp.unsent = slices.DeleteFunc(rp.unsent, func(other *stepSends) bool { return other == sends })
	close(sends.done)
}
