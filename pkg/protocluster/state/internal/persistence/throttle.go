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

// A throttle protects an overloaded store, by holding back an activation's messages before their handlers run. The activation asks it about
// each request and each one-way message:
//
//   - A request whose save would come too late for its caller is rejected, perhaps after a short delay (admitRequest).
//   - A one-way message, such as a timer's tick, has no caller that could retry it. It queues for a permit instead (awaitSavePermit). The
//     member's SaveLimiter has a limited number of permits, and a ticket is a message's place in the queue for one.
//
// Reads should keep working meanwhile, but no one knows in advance whether a handler will save. The throttle therefore learns which
// operations do (noteStep), and lets the others pass. Only the actor uses it.
type throttle struct {
	*activationInfo

	batch               *batch
	handledFirstMessage bool // a step other than that of *actor.Started has ended
}

// While the store is overloaded, a request is delayed for at most maxWait. The load is checked about every waitPoll.
const maxWait, waitPoll = 3 * time.Second, 100 * time.Millisecond

// An operation is what the throttle learns about: a method, and the type of its message. The method is empty for an untyped kind.
type operation struct {
	method  string
	message reflect.Type
}

func operationOf(ctx actor.Context) operation {
	return operation{ctx.Method(), reflect.TypeOf(ctx.Message())}
}

// wouldJoinSaveBacklog reports whether the member's saves are being delayed, and the message of ctx may need a save too. An operation
// that has never saved during such a delay is assumed to need none.
func (t *throttle) wouldJoinSaveBacklog(ctx actor.Context) bool {
	if !t.client.Queues().Writes.Delayed() {
		return false
	}
	_, saves := t.savingOperations.Load(operationOf(ctx))
	return saves
}

// noteStep learns from a step of msg that has ended, and gives back the message's permit if that is no longer needed. The arguments say
// whether the step has something to save, and whether msg has continuations that have yet to run.
func (t *throttle) noteStep(msg *trackedMessage, saves, continues bool) {
	ctx := msg.arrivalCtx
	queues := t.client.Queues()

	// From each activation's first message, the member learns how likely a new activation is to need a save.
	if !t.handledFirstMessage && !messageIs[*actor.Started](ctx) {
		t.handledFirstMessage = true
		queues.Started(saves)
	}

	tick, isTick := ctx.Message().(*grains.Tick)
	switch {
	case !saves:
		if msg.saveTicket != nil && !continues { // the message has a permit, and no later step can need it
			queues.SaveLimiter.Cancel(msg.saveTicket)
		}
	case isTick: // the ticks of all timers are the same operation, so each timer keeps its own record
		tick.Saved = true
	case queues.Writes.Delayed(): // remember the operation for wouldJoinSaveBacklog
		if _, known := t.savingOperations.Load(operationOf(ctx)); !known {
			t.savingOperations.Store(operationOf(ctx), nil)
		}
	}
}

// admitRequest may delay the request of ctx, and rejects it if the store could not save its changes in time. It returns false if the
// request must not run now, because it has been rejected, or has returned to the mailbox during the delay.
func (t *throttle) admitRequest(ctx actor.Context) (mayRun bool) {
	if !t.wouldJoinSaveBacklog(ctx) {
		return true
	}

	// While it is doubtful whether the save would be in time, it is safer to wait here, where the request can still be rejected. It may use
	// up to a third of its remaining time for that. Only a request with a deadline can be rejected, and only if its kind sheds load.
	timeLeft, mayReject := ctx.System().Internal(hooks.Key{}).Sheds(ctx)
	worthWaiting := func(waited time.Duration) bool {
		canWait := waited+waitPoll < min(timeLeft/3, maxWait)
		return canWait && t.client.Queues().Writes.Doubts(timeLeft-waited)
	}
	if mayReject && !t.delayWhile(ctx, worthWaiting) {
		return false
	}

	workBegun := !t.handledFirstMessage // loading the state counts as work that has been done for the first request
	rejected := t.rejectIfTooLate(ctx, workBegun)
	return !rejected
}

// delayWhile waits for as long as worthWaiting returns true, and then returns true. If the actor is stopped or suspended meanwhile, it
// returns the message of ctx to the mailbox, and returns false.
func (t *throttle) delayWhile(ctx actor.Context, worthWaiting func(waited time.Duration) bool) (mayRun bool) {
	if t.batch.hasPending() || !worthWaiting(0) { // a message that joins a batch adds no save, so it never waits
		return true
	}

	defer ctx.System().Internal(hooks.Key{}).Yield(ctx)() // another worker runs other actors during the wait
	began := time.Now()
	for background.Sleep(ctx, backoff.Half(waitPoll)) && ctx.Err() == nil { // Half picks a random part, so that requests spread out
		if !worthWaiting(time.Since(began)) {
			return true
		}
	}

	returnToMailbox(ctx, ctx.Envelope())
	return false
}

// rejectIfTooLate reports whether the store could not save the changes of ctx's request in time, and if so tells the caller.
// The argument workBegun reports whether work has already been done for the request, which a rejection would waste.
func (t *throttle) rejectIfTooLate(ctx actor.Context, workBegun bool) bool {
	system := ctx.System().Internal(hooks.Key{})
	err := system.Admit(ctx, &t.client.Queues().Writes.Queue, workBegun)
	if err != nil {
		system.Refuse(ctx.Self(), ctx.Envelope(), err)
	}
	return err != nil
}

// reportMissedDeadlines is called after the save of steps. If saves are being delayed, and one of these requests was admitted but has
// missed its deadline, it tells the member's overload control.
func (b *batch) reportMissedDeadlines(steps []*finishedStep) {
	writes := &b.client.Queues().Writes
	isLate := func(finished *finishedStep) bool { return background.PastDeadline(finished.ctx) }
	if writes.Delayed() && slices.ContainsFunc(steps, isLate) {
		writes.Missed()
	}
}

// awaitSavePermit reports whether the one-way message of ctx may run now, and returns its ticket if it has queued for a permit.
//
// A message that is likely to save waits here, before it runs, where a stop of the actor loses nothing. Any other runs at once, and queues
// only if it does save.
func (t *throttle) awaitSavePermit(ctx actor.Context) (ticket *storeclient.Ticket, mayRun bool) {
	if tick, isTick := ctx.Message().(*grains.Tick); isTick {
		return t.awaitSavePermitForTick(ctx, tick)
	}

	limiter := &t.client.Queues().SaveLimiter
	addsSave := t.wouldJoinSaveBacklog(ctx) && !t.batch.hasPending() // a message that joins a batch shares that batch's save
	if !addsSave || !limiter.Full() {
		return nil, true
	}

	ticket = new(storeclient.Ticket)
	t.client.AwaitPermit(ctx, ticket)
	if ctx.Err() != nil { // the actor has been stopped or suspended
		limiter.Cancel(ticket)
		returnToMailbox(ctx, ctx.Envelope())
		return nil, false
	}
	return ticket, true
}

// awaitSavePermitForTick is like awaitSavePermit for a timer's tick. Other messages may overtake a tick, so the actor doesn't wait. The
// tick leaves the mailbox instead, and the limiter sends it again once it has a permit.
func (t *throttle) awaitSavePermitForTick(ctx actor.Context, tick *grains.Tick) (ticket *storeclient.Ticket, mayRun bool) {
	limiter := &t.client.Queues().SaveLimiter

	// If the timer's previous tick has saved, this one probably will. A tick that has a ticket is returning from the queue.
	needsPermit := tick.Saved && tick.Ticket == nil
	if needsPermit && limiter.Full() {
		tick.Ticket = new(storeclient.Ticket)
		resend := func() bool { return ctx.System().Internal(hooks.Key{}).Resend(ctx, actor.Envelope{Message: tick}) }
		const urgent = false
		queued := limiter.Join(tick.Ticket, urgent, resend)
		if queued {
			return nil, false
		}
	}

	// The tick runs now, and takes its ticket along. noteStep sets Saved again if it saves.
	ticket = tick.Ticket
	tick.Ticket = nil
	tick.Saved = false
	return ticket, true
}

// pacing says how a save of m waits for an overloaded store. If a caller could retry m, the result is zero, and the save doesn't queue.
// Otherwise it has a ticket, which makes the save queue for a permit, and be retried until the store answers.
func (m *trackedMessage) pacing() storeclient.Pacing {
	if !m.noCallerWaits {
		return storeclient.Pacing{}
	}

	pacing := storeclient.Pacing{Ticket: m.saveTicket, Stopping: messageIs[*actor.Stopping](m.arrivalCtx)}
	if pacing.Ticket == nil { // the message has not queued before it ran
		pacing.Ticket = new(storeclient.Ticket)
	}
	return pacing
}

// pacingOf is like pacing for the shared save of several steps. If any of them has no caller that could retry it, a failure would lose that
// step, so the whole save gets a ticket.
func pacingOf(steps []*finishedStep) (pacing storeclient.Pacing) {
	callerWaits := false
	for _, finished := range steps {
		own := finished.results[0].msg // the step's own message; any further results are answers

		// Take the first ticket. Only the first step can already have a permit, because a message that joins a batch doesn't queue.
		if pacing.Ticket == nil {
			pacing = own.pacing()
		}

		answersOthers := len(finished.results) > 1
		callerWaits = callerWaits || !own.noCallerWaits || answersOthers
	}

	// A save that a reply also waits for is urgent in the queue. A save without a ticket doesn't queue, and keeps the zero pacing.
	pacing.CallerWaits = callerWaits && pacing.Ticket != nil
	return pacing
}
