package actor

import (
	"errors"
	"fmt"
	"reflect"
	"runtime/debug"
	"slices"
)

// This file calls the actor's handler, and turns its panics into failures.

// invoke calls the actor's handler. It is a function because a method value would be
// allocated for every message.
func invoke(ctx Context) {
	if c := ctx.cell; c.receive != nil {
		c.receive(ctx)
	} else {
		c.actor.Receive(ctx)
	}
}

// invokeLifecycle passes a lifecycle message to the actor. After Kill, it passes only *Stopped. A panic ends the turn
// and fails the actor, as for any other message.
func (c *cell) invokeLifecycle(message any) {
	_, isStopped := message.(*Stopped)
	if c.life.Killed() && !isStopped {
		return
	}
	c.lifecycleMessage = lifecycleIndex(message)
	ctx := Context{cell: c, message: message, number: c.life.MessageNumber()}
	if f := c.props.lifecycle; f != nil {
		f(ctx, invoke)
	} else {
		invoke(ctx)
	}
	c.lifecycleMessage = 0
}

// invokeRecovering is like invokeLifecycle, but logs a panic and continues, so that a handler cannot interrupt a
// stop or restart.
func (c *cell) invokeRecovering(message any) {
	defer func() {
		if v := recover(); v != nil {
			c.lifecycleMessage = 0
			c.system.logger.Error("actor: lifecycle handler panicked", "pid", c.pid.String(),
				"message", fmt.Sprintf("%T", message), "panic", v, "stack", string(debug.Stack()))
		}
	}()
	if c.actor != nil {
		c.invokeLifecycle(message)
	}
}

// lifecycleMessages lets a cell record the type of a lifecycle message in one byte.
//
//nolint:gochecknoglobals // read-only table
var lifecycleMessages = [...]any{nil, &Started{}, &Stopping{}, &Stopped{}, &Restarting{}, &Terminated{}, &ReceiveTimeout{}}

func lifecycleIndex(message any) uint8 {
	return uint8(slices.IndexFunc(lifecycleMessages[:], func(m any) bool { return reflect.TypeOf(m) == reflect.TypeOf(message) }))
}

// innermost calls the actor's current behavior, or its Receive method. It is a function
// because a method value would be allocated for every actor.
func innermost(ctx Context) {
	c := ctx.cell
	if c.extras != nil && c.extras.behavior != nil {
		c.extras.behavior(ctx)
		return
	}
	c.actor.Receive(ctx)
}

// become replaces the behavior and routes messages through innermost.
func (c *cell) become(behavior ReceiveFunc) {
	c.ensureExtras().behavior = behavior
	if len(c.props.receivers) == 0 {
		c.receive = innermost
	}
}

// handlePanic turns a handler's panic into a failure of the actor. v is nil if the handler
// called runtime.Goexit, as testing.T.FailNow does.
func (c *cell) handlePanic(v any) {
	if v == nil {
		v = errors.New("handler called runtime.Goexit, possibly through FailNow")
	}
	reason := &PanicError{Value: v, Stack: string(debug.Stack())}
	message, origin := lifecycleMessages[c.lifecycleMessage], senderAndMeta{}
	c.lifecycleMessage = 0
	if message == nil {
		message, origin = c.batch.Last()
	}
	c.system.logger.Error("actor: handler panicked", "pid", c.pid.String(),
		"message", fmt.Sprintf("%T", unwrapped(message)), "panic", v, "stack", reason.Stack)
	if origin.sender.isFuture() {
		sendFrom(Context{cell: c, sender: origin.sender, number: c.life.MessageNumber()}, origin.sender, Envelope{Message: reason})
	}
	c.releaseReplies(origin.sender)
	c.batch.Done()
	c.fail(reason)
}
