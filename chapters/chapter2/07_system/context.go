package small

import (
	"context"
	"time"

	ask "github.com/protocluster/workshop/chapters/chapter1/04_ask"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// Context gives a handler access to the current message and to the actor system. It is
// also a context.Context, which is canceled when the actor is told to stop. A Context is
// valid only until the handler returns, and must not be shared with other goroutines.
type Context struct {
	context.Context //nolint:containedctx // embeds a context, like actor.Context

	cell    *cell
	message any
	from    envelope // the envelope of message
}

// envelope holds a message and where to send its reply.
type envelope struct {
	message any
	sender  *PID         // the actor that expects a reply message, or nil
	request *ask.Request // the Ask call that expects a reply, or nil
}

// Message returns the message being handled.
func (c Context) Message() any { return c.message }

// Self returns the actor's own PID.
func (c Context) Self() *PID { return c.cell.pid }

// Sender returns the actor that expects a reply. It returns nil if there is none, or if
// the message was sent with Ask.
func (c Context) Sender() *PID { return c.from.sender }

// System returns the system that the actor belongs to.
func (c Context) System() *System { return c.cell.system }

// Parent returns the PID of the actor that spawned this one, or nil for a root actor.
func (c Context) Parent() *PID {
	if c.cell.parent == nil {
		return nil
	}
	return c.cell.parent.pid
}

// Children returns the PIDs of the actor's running children.
func (c Context) Children() []*PID { return c.cell.childPIDs() }

// Spawn starts a child with a generated name. It returns nil if the actor has stopped.
func (c Context) Spawn(p *Props) *PID {
	pid, _ := c.SpawnNamed(p, "")
	return pid
}

// SpawnNamed starts a child with the given name. If name is empty, one is generated.
func (c Context) SpawnNamed(p *Props, name string) (*PID, error) {
	if c.cell.childless {
		return nil, ErrStopped
	}
	return c.cell.system.spawn(c.cell, p, name)
}

// Send sends message to an actor without a sender, so the receiver cannot reply.
func (c Context) Send(to *PID, message any) { c.cell.system.Send(to, message) }

// Request sends message to an actor. The reply arrives later as an ordinary message.
func (c Context) Request(to *PID, message any) {
	c.cell.system.send(to, envelope{message: message, sender: c.cell.pid})
}

// Forward sends the current message to another actor, preserving its sender.
func (c Context) Forward(to *PID) { c.cell.system.send(to, c.from) }

// Respond sends message to the sender. If there is no sender, it becomes a dead letter.
func (c Context) Respond(message any) {
	switch {
	case c.from.request != nil:
		c.from.request.Reply(message)
	default:
		c.cell.system.Send(c.from.sender, message)
	}
}

// Stop stops an actor after its current message.
func (c Context) Stop(pid *PID) { c.cell.system.Stop(pid) }

// Poison stops an actor after the messages that are already in its mailbox.
func (c Context) Poison(pid *PID) { c.cell.system.Poison(pid) }

// Watch requests a *Terminated message when the actor at pid stops, or immediately if
// there is no such actor. Children are watched automatically.
func (c Context) Watch(pid *PID) {
	// cannot fail: the watcher is running
	c.cell.system.withBoard(func() { _ = c.cell.system.board.Watch(c.cell.pid.ID, pid.ID) })
}

// Unwatch cancels a Watch.
func (c Context) Unwatch(pid *PID) {
	c.cell.system.withBoard(func() { c.cell.system.board.Unwatch(c.cell.pid.ID, pid.ID) })
}

// SetReceiveTimeout requests a *ReceiveTimeout message whenever the actor has been idle
// for d. Zero disables the timeout.
func (c Context) SetReceiveTimeout(d time.Duration) { _ = c.cell.silence.Set(max(d, 0)) }

// CancelReceiveTimeout disables the receive timeout.
func (c Context) CancelReceiveTimeout() { c.SetReceiveTimeout(0) }

// pidOf returns the PID of the actor with the given ID.
func pidOf(id string) *PID { return actor.NewPID("local", id) }
