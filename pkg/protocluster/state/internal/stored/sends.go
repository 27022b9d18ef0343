package stored

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/grains"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/timers"
)

// This file holds the one-way messages of a step until it is saved. A step is one run of a handler or continuation.

// A step may send maxSentBytes bytes, of which each message takes at least minSendBytes.
const maxSentBytes, minSendBytes = 64 << 20, 256

var errSentTooMuch = fmt.Errorf("%w (%w): the handler's one-way messages exceed 262,144 messages or 64 MiB; call state.Save between them",
	actor.ErrOverloaded, actor.ErrPermanent)

// stepSends holds the messages of one step. replier.mu guards it, and it is in replier.unsent until done is closed.
type stepSends struct {
	all     []grains.HeldSend                      // in order; some may have been released or dropped
	waiting map[cluster.Identity][]grains.HeldSend // by receiver; those that have not been released
	bytes   int                                    // of all
	done    chan struct{}
}

// HoldSend implements grains.Persistence.
func (*Kind) HoldSend(ctx context.Context, m grains.HeldSend) error {
	if a := activationOf(ctx); a != nil && a.replier.calledFromHandler(ctx) {
		if held, err := a.replier.holdSend(m, max(m.Size(), minSendBytes)); held || err != nil {
			return err
		}
	}
	m.Send()
	return nil
}

// holdSend adds m, which counts the given bytes, to the running step, if there is one.
func (rp *replier) holdSend(m grains.HeldSend, bytes int) (held bool, _ error) {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	s := rp.currentStep
	if s == nil {
		return false, nil
	}
	if s.sends == nil {
		s.sends = &stepSends{waiting: make(map[cluster.Identity][]grains.HeldSend), done: make(chan struct{})}
		rp.unsent = append(rp.unsent, s.sends)
	}
	if s.sends.bytes >= maxSentBytes {
		return false, errSentTooMuch
	}

	var to cluster.Identity
	to.Kind, to.Identity = m.Receiver()
	s.sends.all = append(s.sends.all, m)
	s.sends.waiting[to] = append(s.sends.waiting[to], m)
	s.sends.bytes += bytes
	return true, nil
}

// HoldsSends implements grains.Persistence.
func (*Kind) HoldsSends(ctx context.Context, kind, identity string) bool {
	a := activationOf(ctx)
	if a == nil {
		return false
	}
	a.replier.mu.Lock()
	defer a.replier.mu.Unlock()
	s := a.replier.currentStep
	return s != nil && s.sends != nil && s.sends.waiting[cluster.Identity{Kind: kind, Identity: identity}] != nil
}

// ReleaseSends implements grains.Persistence.
func (*Kind) ReleaseSends(ctx context.Context, until time.Time, kind, identity string) error {
	a, to := activationOf(ctx), cluster.Identity{Kind: kind, Identity: identity}
	if a == nil {
		return nil
	}

	earlier, running := a.replier.findSends(to)
	if earlier != nil {
		time.AfterFunc(0, a.batch.commitOverdue)
		ctx, cancel := timers.Bound(ctx, until)
		defer cancel()
		select {
		case <-earlier.done:
		case <-ctx.Done():
			return fmt.Errorf("%w: state: earlier one-way messages to the same grain are waiting for their save: %w",
				ctx.Err(), actor.ErrNotDelivered)
		}
	}
	if running != nil && a.replier.calledFromHandler(ctx) {
		a.replier.releaseSends(running, to)
	}
	return nil
}

// findSends returns the messages of the last finished step that has any for to, and those of the running step if it has any.
func (rp *replier) findSends(to cluster.Identity) (earlier, running *stepSends) {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	for _, sends := range rp.unsent {
		switch {
		case sends.waiting[to] == nil:
		case rp.currentStep != nil && rp.currentStep.sends == sends:
			running = sends
		default:
			earlier = sends
		}
	}
	return earlier, running
}

// releaseSends sends the messages of the running step for to, ahead of its save.
func (rp *replier) releaseSends(sends *stepSends, to cluster.Identity) {
	rp.mu.Lock()
	released := sends.waiting[to]
	if s := rp.currentStep; s != nil && s.keyed != nil {
		s.keyed.NoteSend()
	}
	rp.mu.Unlock()

	for _, m := range released {
		m.Send()
	}

	rp.mu.Lock()
	defer rp.mu.Unlock()
	if len(sends.waiting[to]) == len(released) { // otherwise another goroutine of the handler has added or released some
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
