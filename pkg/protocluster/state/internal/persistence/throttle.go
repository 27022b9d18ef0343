package persistence

import (
	"reflect"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/backoff"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/storeclient"
)

// This file protects an overloaded store. A request whose save would come too late is rejected before its handler runs. A message
// without a caller, such as a timer's tick, cannot be rejected, so it queues for a permit to save: the member's
// admission.ConcurrencyLimiter limits how many such saves run at once.

// While the store is overloaded, a request is delayed for at most maxWait. The load is checked about every waitPoll.
const maxWait, waitPoll = 3 * time.Second, 100 * time.Millisecond

// A throttle delays or rejects an activation's messages while the store is overloaded. Only the actor uses it.
type throttle struct {
	*activationInfo

	batch               *batch
	handledFirstMessage bool // a step other than *actor.Started has ended
}

// An operation is a method, or a type of message.
type operation struct {
	method  string
	message reflect.Type
}

func operationOf(ctx actor.Context) operation {
	return operation{ctx.Method(), reflect.TypeOf(ctx.Message())}
}

// noteStep records whether a step of r has something to save, so that the throttle learns which operations and timers write.
// If r continues in a later step, it keeps its permit for that one.
func (t *throttle) noteStep(r *trackedMessage, saves, continues bool) {
	ctx := r.ctx
	if _, starting := ctx.Message().(*actor.Started); !starting && !t.handledFirstMessage {
		t.handledFirstMessage = true
		t.client.Queues().Started(saves)
	}

	switch tick, isTick := ctx.Message().(*grains.Tick); {
	case !saves:
		if r.saveTicket != nil && !continues {
			t.client.Queues().SaveLimiter.Cancel(r.saveTicket)
		}
	case isTick: // all timers share this type, so each keeps its own record
		tick.Saved = true
	case t.client.Queues().Writes.Delayed():
		if _, known := t.savingOperations.Load(operationOf(ctx)); !known {
			t.savingOperations.Store(operationOf(ctx), nil)
		}
	}
}

// delayOrReject reports whether the request of ctx must not run now, because it has been rejected or returned to the
// mailbox. It is rejected if the store could not save its changes in time.
func (t *throttle) delayOrReject(ctx actor.Context) bool {
	if !t.wouldJoinSaveBacklog(ctx) {
		return false
	}

	timeLeft, mayReject := ctx.System().Internal(hooks.Key{}).Sheds(ctx)
	worthWaiting := func(waited time.Duration) bool {
		canWait := waited+waitPoll < min(timeLeft/3, maxWait)
		return canWait && t.client.Queues().Writes.Doubts(timeLeft-waited)
	}
	if mayReject && !t.delayWhile(ctx, worthWaiting) {
		return true
	}
	return t.rejectIfTooLate(ctx, !t.handledFirstMessage) // loading the state counts as work already done for the first request
}

// wouldJoinSaveBacklog reports whether saves are being delayed, and the message of ctx may need a save too. An operation that has
// never saved during such a delay is assumed not to, so reads keep working.
func (t *throttle) wouldJoinSaveBacklog(ctx actor.Context) bool {
	if !t.client.Queues().Writes.Delayed() {
		return false
	}
	_, writes := t.savingOperations.Load(operationOf(ctx))
	return writes
}

// delayWhile waits while busy returns true, given how long it has waited. A message that joins a batch adds no save, so it
// never waits. If the actor is stopped or suspended meanwhile, delayWhile returns the message to the mailbox, and returns false.
func (t *throttle) delayWhile(ctx actor.Context, busy func(waited time.Duration) bool) bool {
	if t.batch.hasPending() || !busy(0) {
		return true
	}
	defer ctx.System().Internal(hooks.Key{}).Yield(ctx)()
	for began := time.Now(); background.Sleep(ctx, backoff.Half(waitPoll)) && ctx.Err() == nil; {
		if !busy(time.Since(began)) {
			return true
		}
	}
	actor.Internal(hooks.Key{}).HandleNext(ctx, []actor.Envelope{ctx.Envelope()})
	return false
}

// rejectIfTooLate reports whether the store could not save the changes of ctx's request in time, and if so tells the caller.
// The argument workBegun reports whether work has already been done for the request.
func (t *throttle) rejectIfTooLate(ctx actor.Context, workBegun bool) bool {
	system := ctx.System().Internal(hooks.Key{})
	err := system.Admit(ctx, &t.client.Queues().Writes.Queue, workBegun)
	if err != nil {
		system.Refuse(ctx.Self(), ctx.Envelope(), err)
	}
	return err != nil
}

// reportMissedDeadlines tells the store's overload control if a request in steps has passed its deadline while saves are being delayed.
func (b *batch) reportMissedDeadlines(steps []*finishedStep) {
	writes := &b.client.Queues().Writes
	isLate := func(e *finishedStep) bool { return background.PastDeadline(e.ctx) }
	if writes.Delayed() && slices.ContainsFunc(steps, isLate) {
		writes.Missed()
	}
}

// awaitSavePermit reports whether the one-way message of ctx may run now, and returns its ticket if it has waited for a permit. A message
// that is likely to save waits before it runs, where a stop loses nothing. Any other waits when it saves.
func (t *throttle) awaitSavePermit(ctx actor.Context) (ticket *storeclient.Ticket, ok bool) {
	if tick, ok := ctx.Message().(*grains.Tick); ok {
		return t.awaitSavePermitForTick(ctx, tick)
	}
	limiter := &t.client.Queues().SaveLimiter
	if !t.wouldJoinSaveBacklog(ctx) || t.batch.hasPending() || !limiter.Full() { // a message that joins a batch adds no save
		return nil, true
	}
	ticket = new(storeclient.Ticket)
	t.client.AwaitPermit(ctx, ticket)
	if ctx.Err() != nil { // the actor has been stopped or suspended
		limiter.Cancel(ticket)
		actor.Internal(hooks.Key{}).HandleNext(ctx, []actor.Envelope{ctx.Envelope()})
		return nil, false
	}
	return ticket, true
}

// awaitSavePermitForTick is like awaitSavePermit for a tick. Other messages may overtake a tick, so it waits outside the mailbox,
// and the grain carries on.
func (t *throttle) awaitSavePermitForTick(ctx actor.Context, tick *grains.Tick) (ticket *storeclient.Ticket, ok bool) {
	limiter := &t.client.Queues().SaveLimiter
	if hasWaited := tick.Ticket != nil; tick.Saved && !hasWaited && limiter.Full() {
		tick.Ticket = new(storeclient.Ticket)
		resend := func() bool { return ctx.System().Internal(hooks.Key{}).Resend(ctx, actor.Envelope{Message: tick}) }
		const urgent = false
		if queued := limiter.Join(tick.Ticket, urgent, resend); queued {
			return nil, false
		}
	}
	ticket = tick.Ticket
	tick.Ticket = nil
	tick.Saved = false
	return ticket, true
}
