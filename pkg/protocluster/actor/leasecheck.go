package actor

import (
	"fmt"

	"github.com/protocluster/workshop/pkg/protocluster/actor/internal/outputgate"
)

// A leaseCheck decides whether an actor may continue to run, typically by checking that its
// node holds a lease.
//
// Admit is called right before the actor handles a mailbox message (including a
// [PoisonPill]), [Terminated] or [ReceiveTimeout]. If it returns false, the actor handles
// no more messages until it is resumed and Admit returns true. The actor can still start,
// restart and stop in the meantime. Update the check's state before resuming or suspending
// the actor.
//
// The replies of an actor with a lease check are held until the handler returns, and are sent only if
// Admit then returns true. Otherwise, they are sent after the actor resumes, in order
// and before the next message is handled. A reply is any message that the actor's
// [Context] sends to the current sender, or the [PanicError] for a waiting caller.
// Messages to other actors and messages sent with [System.Send] are never held.
//
// If another goroutine replies after the handler has returned, its reply is held if Admit
// returns false. Otherwise, it is sent immediately and may overtake the handler's
// replies.
//
// In a graceful stop, the actor waits for its held replies to be sent
// before it stops. After [System.Stop], it calls Admit once more and drops the replies if the
// result is false. Their callers get [ErrUnknownOutcome].
//
// Admit is called concurrently, twice per request. It must be fast and must not block or
// panic. Children do not inherit their parent's lease check.
type leaseCheck interface {
	Admit(self *PID) bool
}

// WithLeaseCheck makes the actor handle messages and send replies only while g admits it.
// By default, an actor has no lease check.
func (statics) WithLeaseCheck(g leaseCheck) PropsOption { return func(p *Props) { p.leaseCheck = g } }

// Resume makes a local actor that was blocked by its lease check try it again.
func (i internals) Resume(pid *PID) {
	if c := i.s.local(pid); c != nil {
		c.postSystem(inTurn(c.recheckLease))
	}
}

// Suspend cancels the Contexts of a local actor's current and past messages, with
// [ErrSuspended] as the cause. Later messages are not affected. Suspend does not keep the
// actor from handling messages; use a leaseCheck for that.
func (i internals) Suspend(pid *PID) {
	if c := i.s.local(pid); c != nil {
		c.life.Suspend()
	}
}

// Kill stops a local actor that is no longer allowed to save its state or reply. The
// actor receives [Stopped] but not [Stopping], and its held replies are dropped. After
// Kill returns, the actor starts handling no message other than Stopped. Its children are
// killed too.
func (i internals) Kill(pid *PID) {
	if c := i.s.local(pid); c != nil {
		c.kill()
	}
}

func (c *cell) kill() {
	c.life.Kill()
	c.postSystem(&Stop{})
}

// mayHandleNext prepares for the next message and reports whether the actor may handle it. The
// context is renewed before the lease check is consulted, so that a Suspend that follows the
// check's approval cancels this message's context.
func (c *cell) mayHandleNext() bool {
	if c.awaitsLease || c.life.Killed() {
		return false
	}
	c.life.NextMessage()
	if c.leaseCheck != nil && !c.leaseCheck.Admit(&c.pid) {
		c.awaitsLease = true
	}
	return !c.awaitsLease
}

// recheckLease sends the held replies and unblocks the actor, unless the lease check still refuses them.
func (c *cell) recheckLease() {
	sentAll := c.leased == nil || c.leased.replies.Release(c.leased)
	c.awaitsLease = !sentAll
}

// hasHeldReplies reports whether the lease check is holding replies until the next Resume.
func (c *cell) hasHeldReplies() bool {
	return c.awaitsLease && c.leased != nil && c.leased.replies.Waits()
}

// releaseReplies releases the replies to sender after its handler has returned. If the lease check refuses them, they stay held,
// and the actor is blocked.
func (c *cell) releaseReplies(sender *PID) {
	if g := c.leased; g != nil && sender != nil && !g.replies.End(g, c.life.MessageNumber()) {
		c.awaitsLease = true
	}
}

// leasedCell is the cell of an actor with a lease check, together with its unsent replies. They share an
// allocation because every message touches both. It is also the outputgate.Gate through which the replies leave.
type leasedCell struct {
	cell

	replies outputgate.Queue[reply]
}

type reply struct {
	to *PID
	Envelope
}

// Admit implements outputgate.Gate.
func (g *leasedCell) Admit() bool { return !g.life.Killed() && g.leaseCheck.Admit(&g.pid) }

// Send implements outputgate.Gate.
func (g *leasedCell) Send(v reply) { _ = g.system.SendEnvelope(v.to, v.Envelope) }

// Drop implements outputgate.Gate. It tells a waiting caller that no reply will arrive,
// which needs no approval from the lease check.
func (g *leasedCell) Drop(v reply) {
	if v.to.isFuture() {
		why := fmt.Errorf("%w: %v stopped before its node was allowed to send the reply", ErrUnknownOutcome, &g.pid)
		_ = g.system.send(v.to, Envelope{Message: &RejectedError{Reason: why}}) // an error means that the caller is gone
	}
}
