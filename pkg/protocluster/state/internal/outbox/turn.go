package outbox

import (
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/delivery"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/statepb"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/outbox/dispatch"
)

// This file is the receiver's side of a method's queue: it puts calls there, and attempts them when they are offered a turn.

// awaitTurn puts p in its method's queue with the row r. The messages of one page share a write.
func (in *Inbox) awaitTurn(p *Attempt, r delivery.Row) {
	r.Queued = p.call.Row().Queued // saveQueueing sets a new place
	in.queueing = append(in.queueing, withRow(p.Message, r))
	if len(in.queueing) == 1 {
		in.actor.Later(func() { in.saveQueueing() })
	}
}

// saveQueueing stores the holds that awaitTurn has collected, and reports whether it could. If not, a sweeper nudges the actor again.
func (in *Inbox) saveQueueing() bool {
	holds := in.queueing
	in.queueing = nil
	// takeTurn runs a queued message without checking the store for earlier ones, so first save the steps that have handled them.
	if len(holds) == 0 || !in.actor.Flush() {
		return len(holds) == 0
	}
	for i := range holds {
		if holds[i].Queued.IsZero() { // the dispatcher expects a hold to appear soon after this time
			holds[i].Queued = time.Now().Truncate(time.Millisecond)
		}
	}
	return in.saveHolds(holds...) == nil
}

// takeTurn attempts the queued message that the dispatcher names, and answers the dispatcher once the attempt has ended.
func (in *Inbox) takeTurn(ctx actor.Context, turn *statepb.Look) {
	if p := in.watched[turn.GetTurnOf()]; p != nil {
		p.dispatcher = ctx.Sender() // the attempt is already running, and the dispatcher waits only for its latest request
		// The request is repeated every few seconds. A message may never leave the stash, so don't wait if it won't run again anyway.
		if p.stashed && (p.withdrawn || p.erased || p.Interrupted()) {
			p.answer = dispatch.Answer{}
			in.endAttempt(p)
			p.gates, p.dispatcher = nil, nil
		}
		return
	}
	refuse := func(stays bool) { answerTurn(ctx.System(), ctx.Sender(), dispatch.Answer{Unused: true, Stays: stays}) }
	if in.client.Work == nil || !in.actor.Flush() {
		refuse(true)
		return
	}
	h, err := in.findHold(turn.GetTurnOf())
	in.guard.Distrust()
	gone := h.Queued.IsZero() || h.Wake.UnixMilli() != turn.GetWakeMs() || slices.Contains(in.actor.Consumed(), h.ID)
	if gone || in.unfinished[OriginalID(h.ID)] != nil {
		refuse(err != nil || !gone)
		return
	}
	p, envelope := newAttempt(ctx, h.Message)
	r := rowOf(&h.Message)
	r.Queued, r.Crashes = h.Queued, h.Crashes
	p.call = decode(decode(r).AfterPause(time.UnixMilli(turn.GetResumedMs())))
	offer := dispatch.Offer{Call: queuedCall(&h), Ticket: ticketOf(turn.GetTicket()), Interval: time.Duration(turn.GetInterval())}
	if p.gates = in.kind.gatesOf(in.client.Node()); !p.gates.admit(p, offer) {
		refuse(true)
		return
	}
	p.dispatcher, p.answer, p.blocks = ctx.Sender(), dispatch.Answer{Unused: true, Stays: true}, !p.Delayed
	in.watch(p)
	if ctx.HandleNext([]actor.Envelope{envelope}); p.reply.Completed() { // the mailbox is full
		in.endAttempt(p)
		return
	}
	in.queue = append([]*Attempt{p}, in.queue...)
}

func answerTurn(system *actor.System, dispatcher *actor.PID, a dispatch.Answer) {
	_ = system.TrySend(dispatcher, &statepb.Done{TurnUnused: a.Unused, StaysQueued: a.Stays}) // fails if the request has timed out
}

// hasTurn reports whether the dispatcher has started this attempt at p.
func (p *Attempt) hasTurn() bool { return p.gates != nil }

// watch makes sure that endAttempt is called for p, even if the activation ends first.
func (in *Inbox) watch(p *Attempt) {
	if in.watched == nil {
		in.watched = make(map[string]*Attempt)
	}
	in.watched[p.ID] = p
}

// suspend takes the stashed message p out of its method's queue, and undoes its count as a crash.
func (in *Inbox) suspend(p *Attempt) {
	if !p.counted && p.call.Row().Queued.IsZero() {
		return
	}
	p.call = decode(p.call.Stash(time.Now()))
	if in.saveHolds(withRow(p.Message, p.call.Row())) == nil {
		p.counted = false
	}
}

// endAttempt stops watching p, and tells the dispatcher that its turn is over, if it had one.
func (in *Inbox) endAttempt(p *Attempt) {
	if in.watched[p.ID] != p {
		return
	}
	delete(in.watched, p.ID)
	if p.hasTurn() {
		p.gates.end(p)
	}
	if p.dispatcher != nil {
		answerTurn(in.home.System(), p.dispatcher, p.answer)
	}
}

// Abandon ends the attempts that are still in progress when the activation ends.
func (in *Inbox) Abandon() {
	in.reportUnread()
	var interrupted []*Attempt
	for _, p := range in.watched {
		interrupted = append(interrupted, p)
	}
	in.uncount(interrupted)
	for _, p := range interrupted {
		in.endAttempt(p)
	}
}
