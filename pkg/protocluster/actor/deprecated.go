package actor

import (
	"context"
	"time"
)

// AskUntil is like [System.Ask] with a deadline.
//
// Deprecated: Use [System.Ask] with a context that has a deadline.
func (s *System) AskUntil(ctx context.Context, until time.Time, to *PID, message any) (any, error) {
	return s.askUntil(ctx, until, to, message)
}

// AskWith is like [System.AskUntil], but also sends the Header and Method of meta.
//
// Deprecated: Only the library needs this method.
func (s *System) AskWith(ctx context.Context, until time.Time, to *PID, message any, meta *Meta) (any, error) {
	return s.askWith(ctx, until, to, message, meta)
}

// TrySendEnvelope is like [System.TrySend], but takes an [Envelope].
//
// Deprecated: Use [System.SendEnvelope].
func (s *System) TrySendEnvelope(to *PID, e Envelope) error { return s.trySendEnvelope(to, e) }

// GiveWay yields to running actors briefly, or until done returns true.
//
// Deprecated: Only the library needs this method.
func (s *System) GiveWay(done func() bool) { s.giveWay(done) }

// Refuse fails the request e with err, or publishes a one-way message as a [DeadLetter].
//
// Deprecated: Only the library needs this method.
func (s *System) Refuse(to *PID, e Envelope, err error) { s.refuse(to, e, err) }

// ReceiveRun queues all of the messages in run or none of them, and reports which.
//
// Deprecated: Use [System.Receive].
func (s *System) ReceiveRun(id string, run []Envelope) bool { return s.receiveRun(id, run) }

// GaveUp reports that a future on another node has stopped waiting for its reply.
//
// Deprecated: Only the library needs this method.
func (s *System) GaveUp(requester *PID) { s.gaveUp(requester) }

// StandIn returns a future that relays its result to requester.
//
// Deprecated: Only the library needs this method.
func (s *System) StandIn(requester *PID, timeout time.Duration) *Future {
	return s.standIn(requester, s.Address(), timeout)
}

// HandleMissing registers take for messages to nonexistent actors whose IDs start with prefix.
//
// Deprecated: Only the library needs this method.
func (s *System) HandleMissing(prefix string, take func(id string, e Envelope) bool) {
	s.handleMissing(prefix, take)
}

// Rename changes the system's ID.
//
// Deprecated: Only the library needs this method.
func (s *System) Rename(id string) { s.rename(id) }

// Caller returns the PID of the actor whose handler is running on this goroutine, or nil.
//
// Deprecated: Use [Context.Self].
func (s *System) Caller() *PID { return s.callerPID() }

// Busy reports whether a local actor has work in progress or queued.
//
// Deprecated: Only the library needs this method.
func (s *System) Busy(pid *PID) bool { return s.busy(pid) }

// Resume makes a local actor that was blocked by its [Guard] consult the guard again.
//
// Deprecated: Only the library needs this method.
func (s *System) Resume(pid *PID) { s.resume(pid) }

// Suspend cancels the Contexts of a local actor's current and past messages.
//
// Deprecated: Only the library needs this method.
func (s *System) Suspend(pid *PID) { s.suspend(pid) }

// Finish stops a local actor after its current message and its pending continuations.
//
// Deprecated: Use [System.Poison] or [System.Stop].
func (s *System) Finish(pid *PID) { s.finishActor(pid) }

// Kill stops a local actor without sending it [Stopping].
//
// Deprecated: Use [System.Stop].
func (s *System) Kill(pid *PID) { s.kill(pid) }
