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

// A stepSends holds the one-way messages that one step has sent, until that step is saved. If they left at once, a handler that fails or
// runs again would still have had its effect on other grains.
//
// cluster.Send first waits until the queue for the receiver has room, and then calls HoldSend. Later, endSends sends the messages if the
// step has been saved, and otherwise drops them. In between, package cluster has two more needs:
//
//   - The held messages count toward their receiver's limits, so package cluster asks for their size with UnsavedSends. If there is no
//     room, it can wait for the messages of earlier steps to leave, with AwaitEarlierSends.
//   - A request must not overtake an earlier one-way message to the same grain. Before a handler makes one, ReleaseSends therefore sends
//     the messages for that grain, without waiting for the running step's save.
//
// replier.mu guards a stepSends. The replier lists it in unsent until endSends is called.
type stepSends struct {
	all     []grains.HeldSend            // in order, even if sent or dropped early; a second Send or Drop has no effect
	waiting map[cluster.Identity]sendsTo // the messages that ReleaseSends has not sent, by receiver
	bytes   int                          // the size of all the messages, as counted toward maxSentBytes
	done    chan struct{}                // closed by endSends
}

// A sendsTo holds the messages of one step for one receiver.
type sendsTo struct {
	messages []grains.HeldSend
	bytes    int // their actual size, which counts toward the receiver's limits
}

// A step may send maxSentBytes bytes. Each message counts as at least minSendBytes, which also limits their number.
const maxSentBytes, minSendBytes = 64 << 20, 256

var errSentTooMuch = fmt.Errorf("%w (%w): the handler's one-way messages exceed 262,144 messages or 64 MiB; call state.Save between them",
	actor.ErrOverloaded, actor.ErrPermanent)

// HoldSend sends message once the running step is saved, or now if ctx belongs to no running step. It implements grains.Persistence.
func (*Kind) HoldSend(ctx context.Context, message grains.HeldSend) error {
	if a := activationOfHandler(ctx); a != nil {
		held, err := a.replier.holdSend(message, message.Size())
		if held || err != nil {
			return err
		}
	}
	message.Send()
	return nil
}

// holdSend adds message, which has the given size, to the running step, if there is one.
func (rp *replier) holdSend(message grains.HeldSend, bytes int) (held bool, _ error) {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	step := rp.currentStep
	if step == nil {
		return false, nil
	}
	if step.sends == nil {
		step.sends = &stepSends{waiting: make(map[cluster.Identity]sendsTo), done: make(chan struct{})}
		rp.unsent = append(rp.unsent, step.sends)
	}
	sends := step.sends
	if sends.bytes >= maxSentBytes {
		return false, errSentTooMuch
	}

	// List the message twice: in the step's order, and under its receiver.
	sends.all = append(sends.all, message)
	sends.bytes += max(bytes, minSendBytes)

	var receiver cluster.Identity
	receiver.Kind, receiver.Identity = message.Receiver()
	earlier := sends.waiting[receiver]
	sends.waiting[receiver] = sendsTo{append(earlier.messages, message), earlier.bytes + bytes}
	return true, nil
}

// takeSends removes and returns the messages of a step that has ended. The result may be nil. The caller must pass it to endSends.
func (rp *replier) takeSends(step *step) *stepSends {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	sends := step.sends
	step.sends = nil
	return sends
}

// endSends calls sendOrDrop for each message of a step that has ended, and then forgets them. The argument sends may be nil.
func (rp *replier) endSends(sends *stepSends, sendOrDrop func(grains.HeldSend)) {
	if sends == nil {
		return
	}
	for _, message := range sends.all {
		sendOrDrop(message)
	}

	rp.mu.Lock()
	defer rp.mu.Unlock()
	rp.unsent = slices.DeleteFunc(rp.unsent, func(other *stepSends) bool { return other == sends })
	close(sends.done)
}

// dropSend drops a message whose step is known not to have been saved.
func dropSend(message grains.HeldSend) { message.Drop(nil) }

// UnsavedSends counts the messages for the given grain that the actor of ctx is holding. It implements grains.Persistence.
func (*Kind) UnsavedSends(ctx context.Context, kind, identity string) (unsaved grains.Unsaved) {
	if a := activationOf(ctx); a != nil {
		unsaved, _ = a.replier.findSends(cluster.Identity{Kind: kind, Identity: identity})
	}
	return unsaved
}

// findSends counts the held messages for receiver. If some of them belong to steps that have ended and wait in the batch, it also returns
// a channel that is closed once the last of those has left.
func (rp *replier) findSends(receiver cluster.Identity) (unsaved grains.Unsaved, earlierSent <-chan struct{}) {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	for _, sends := range rp.unsent {
		waiting, hasAny := sends.waiting[receiver]
		unsaved.Messages += len(waiting.messages)
		unsaved.Bytes += waiting.bytes

		stepIsRunning := rp.currentStep != nil && rp.currentStep.sends == sends
		if hasAny && !stepIsRunning {
			unsaved.Earlier = true
			earlierSent = sends.done
		}
	}
	return unsaved, earlierSent
}

// AwaitEarlierSends waits until no step but the running one holds messages for the given grain. It fails if ctx is done or until passes
// first. It implements grains.Persistence.
func (*Kind) AwaitEarlierSends(ctx context.Context, until time.Time, kind, identity string) error {
	a := activationOf(ctx)
	if a == nil {
		return nil
	}
	_, earlierSent := a.replier.findSends(cluster.Identity{Kind: kind, Identity: identity})
	if earlierSent == nil {
		return nil
	}

	// The earlier steps wait in the batch, which the actor can't commit while its handler is waiting here. Another goroutine does it now.
	time.AfterFunc(0, a.batch.commitOverdue)

	ctx, cancel := timers.Bound(ctx, until)
	defer cancel()
	select {
	case <-earlierSent:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("%w: state: earlier one-way messages to the same grain are waiting for their save: %w",
			ctx.Err(), actor.ErrNotDelivered)
	}
}

// ReleaseSends is like AwaitEarlierSends. If ctx belongs to the running step, it then also sends that step's messages for the grain, ahead
// of the step's save. It implements grains.Persistence.
func (k *Kind) ReleaseSends(ctx context.Context, until time.Time, kind, identity string) error {
	if k.UnsavedSends(ctx, kind, identity).Messages == 0 {
		return nil
	}
	if err := k.AwaitEarlierSends(ctx, until, kind, identity); err != nil {
		return err
	}

	if a := activationOfHandler(ctx); a != nil {
		a.replier.releaseSends(cluster.Identity{Kind: kind, Identity: identity})
	}
	return nil
}

// releaseSends sends the running step's messages for receiver.
func (rp *replier) releaseSends(receiver cluster.Identity) {
	rp.mu.Lock()
	step := rp.currentStep
	if step == nil || step.sends == nil || len(step.sends.waiting[receiver].messages) == 0 {
		rp.mu.Unlock()
		return
	}
	sends := step.sends
	released := sends.waiting[receiver].messages
	if step.keyed != nil { // the step's request has an idempotency key
		step.keyed.NoteSend() // it now has an effect, which a second run would repeat
	}
	rp.mu.Unlock()

	for _, message := range released { // the replier never sends under its lock
		message.Send()
	}

	// Stop counting the messages as waiting, unless another goroutine of the handler has changed the list meanwhile.
	rp.mu.Lock()
	defer rp.mu.Unlock()
	if len(sends.waiting[receiver].messages) == len(released) {
		delete(sends.waiting, receiver)
	}
}

// countSends returns the number of messages that step has sent so far.
func (rp *replier) countSends(step *step) int {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	if step.sends == nil {
		return 0
	}
	return len(step.sends.all)
}

// dropSendsAfter drops the messages of step, except for the first keep of them. It is called when a run of the handler by an incoming
// filter is undone (filter.go), and keep is the result of countSends before that run.
func (rp *replier) dropSendsAfter(step *step, keep int) {
	var dropped []grains.HeldSend
	rp.mu.Lock()
	if step.sends != nil {
		dropped = step.sends.all[keep:]
	}
	rp.mu.Unlock()

	for _, message := range dropped {
		dropSend(message)
	}
}
