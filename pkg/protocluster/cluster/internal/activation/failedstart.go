package activation

import (
	"errors"
	"fmt"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// This file handles the messages of an activation that could not start. Its requests are rejected, because their callers can retry. Its
// one-way messages wait for the next start.

// startFailed rejects the requests that were waiting for a, which could not start because of err, and keeps the other messages.
func (t *Table) startFailed(a *Activation, waiting messageQueue, err error) {
	lapses := 0
	if a.interrupted {
		lapses = t.Failures.addLapse(a.ID, err)
	}
	if a.interrupted || t.Errors.IsFailed(err) {
		t.logFailedStart(a.ID, err)
	}
	t.Buffer.keepForNextStart(a.ID, waiting, err, lapses)
}

// logFailedStart tells operators of a failure that only its callers would otherwise see.
func (t *Table) logFailedStart(id Identity, cause error) {
	if k := t.Kinds[id.Kind]; k != nil && k.startFailures.Allow(warnInterval) {
		t.System.Logger().Warn("cluster: an actor failed to start", "identity", id.Text(), "error", cause)
	}
}

// stoppedEarly records that the activation of id stopped itself before handling any message. It
// rejects the waiting requests, which their callers may retry.
func (t *Table) stoppedEarly(id Identity, requests []actor.Envelope) {
	t.Failures.add(id, errStoppedEarly)
	t.logFailedStart(id, errStoppedEarly)
	t.Buffer.refuseDuringBackoff(id) // those that have arrived since the mailbox was closed
	t.Buffer.refuse(id, requests, errStoppedEarly)
}

// takeBufferedFor removes and returns the messages that are buffered for the actor self, which is stopping. There are some only if it
// has failed to start, and they are older than those in its mailbox.
func (t *Table) takeBufferedFor(self *actor.PID) messageQueue {
	id, _ := ParseGrain(self.ID)
	return t.Buffer.take(id)
}

// errStoppedEarly is the error for an activation that stopped itself before handling any
// message.
var errStoppedEarly = fmt.Errorf("cluster: the actor stopped itself before handling any message; if it cannot start, call "+
	"Respond(err) before stopping to report the reason: %w", actor.ErrNotDelivered)

// keepForNextStart buffers the one-way messages of an activation that could not start because of cause, and rejects the requests, whose
// callers can retry by themselves. If the cause is a lapse of the lease, lapses is the result of [Failures.addLapse].
func (mb *MessageBuffer) keepForNextStart(id Identity, b messageQueue, cause error, lapses int) {
	if errors.Is(cause, actor.ErrPermanent) {
		mb.refuse(id, b.Take(), cause)
		return
	}

	limit := mb.pauseLimit(cause)
	mb.pause(id, b, cause, func(w *queue) {
		if lapses > 0 {
			w.delay.pause(cause, lapsePause(lapses, maxStartPause))
			return
		}
		w.delay.note(cause, limit)
		if mb.IsOwnFault(cause) {
			w.countIn(mb.failed[id.Kind])
		}
	})
}

// refuseDuringBackoff rejects the buffered requests for id if its start is backing off. They could otherwise wait beyond their
// deadlines, and their callers could not tell that they were never delivered.
func (mb *MessageBuffer) refuseDuringBackoff(id Identity) {
	if pause, cause := mb.table.Failures.Last(id); pause > 0 {
		mb.refuse(id, mb.takeRequests(id), cause)
	}
}

var errStoppedWhileStarting = errors.New("the actor stopped before it finished starting")

// lazyStartFailed is like startFailed for an activation that was serving, but whose postponed *Started handler has failed.
func (t *Table) lazyStartFailed(a *Activation, unhandled messageQueue) {
	a.markEnding()
	t.Forget(a.ID, a.pid)
	if !a.interrupted {
		t.Failures.add(a.ID, a.lazy.err)
	}
	t.Failures.lazyHistory.add(a.ID, a.lazy.err)
	t.startFailed(a, unhandled, a.lazy.err)
}

// rejectsRequest rejects the request e if id is backing off after a failed start, or this node is overloaded. Its caller can back off
// and retry by itself.
func (mb *MessageBuffer) rejectsRequest(id Identity, e actor.Envelope) bool {
	if pause, cause := mb.table.Failures.Last(id); pause > 0 {
		mb.refuse(id, []actor.Envelope{e}, cause)
		return true
	}
	return mb.shed(id, e)
}
