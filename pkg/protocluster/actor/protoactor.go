package actor

import (
	"fmt"
	"log/slog"
	"time"
)

// This file provides Proto.Actor's names for parts of the API. They will remain
// supported.

// ActorSystem is Proto.Actor's name for [System].
type ActorSystem = System

// RootContext is an alias for [System], which sends messages and spawns actors directly.
type RootContext = System

// SupervisorStrategy is Proto.Actor's name for [Strategy].
type SupervisorStrategy = Strategy

// DeadLetterEvent is Proto.Actor's name for [DeadLetter].
type DeadLetterEvent = DeadLetter

// NewActorSystem is Proto.Actor's name for [NewSystem].
func NewActorSystem(opts ...SystemOption) *System { return NewSystem(opts...) }

// NewOneForOneStrategy returns a [Strategy] that applies a directive only to the child
// that failed. Zero arguments select the defaults of 10 restarts within 10 seconds. This
// differs from protoactor-go, where zero retries stop a child at its first failure and a
// zero window is unlimited.
func NewOneForOneStrategy(maxRestarts int, within time.Duration, decide func(reason error) Directive) Strategy {
	return Strategy{MaxRestarts: maxRestarts, Within: within, Decide: decide}
}

// NewAllForOneStrategy is like [NewOneForOneStrategy], but applies the directive to all
// children.
func NewAllForOneStrategy(maxRestarts int, within time.Duration, decide func(reason error) Directive) Strategy {
	return Strategy{AllForOne: true, MaxRestarts: maxRestarts, Within: within, Decide: decide}
}

// ActorSystem is Proto.Actor's name for [Context.System].
func (c Context) ActorSystem() *System { return c.cell.system }

// EventStream is Proto.Actor's name for [System.Events].
func (s *System) EventStream() *EventStream { return &s.events }

// Producer is the type of the function that [PropsFromProducer] takes.
type Producer = func() Actor

// Proto.Actor's names for the [Directive] values.
const (
	RestartDirective  = DirectiveRestart
	ResumeDirective   = DirectiveResume
	StopDirective     = DirectiveStop
	EscalateDirective = DirectiveEscalate
)

// Logger returns the logger of the actor's system.
func (c Context) Logger() *slog.Logger { return c.cell.system.logger }

// NewFuture is like [System.NewFuture], but interprets timeout as protoactor-go does: a
// negative value means no timeout, and zero expires immediately.
func NewFuture(s *System, timeout time.Duration) *Future {
	if timeout < 0 {
		return s.NewFuture(0)
	}
	return s.NewFuture(max(timeout, time.Nanosecond))
}

// StopFuture calls [System.Stop] and returns a future that yields [*Terminated] once the
// actor has stopped. The future fails after 10 seconds, or if the actor's node is
// unreachable. Use [System.StopAndWait] to choose the timeout.
func (s *System) StopFuture(pid *PID) *Future { return s.endFuture(pid, s.Stop) }

// PoisonFuture is like [System.StopFuture], but calls [System.Poison].
func (s *System) PoisonFuture(pid *PID) *Future { return s.endFuture(pid, s.Poison) }

// StopFuture is shorthand for [System.StopFuture].
func (c Context) StopFuture(pid *PID) *Future { return c.System().endFuture(pid, c.Stop) }

// PoisonFuture is like [Context.StopFuture], but calls [Context.Poison].
func (c Context) PoisonFuture(pid *PID) *Future { return c.System().endFuture(pid, c.Poison) }

func (s *System) endFuture(pid *PID, end func(*PID)) *Future {
	watcher, result := s.NewFuture(10*time.Second), s.NewFuture(0)
	watcher.MarkSent() // after a timeout, the actor may still stop
	watcher.onDone(func(v any, err error) {
		if t, ok := v.(*Terminated); ok && !t.ended() {
			err = t.Reason
		}
		if err != nil {
			s.sendSystem(pid, &Unwatch{Watcher: watcher.PID()})
			result.Fail(fmt.Errorf("actor: stop %v: %w", pid, err))
			return
		}
		result.Complete(v)
	})
	s.sendSystem(pid, &Watch{Watcher: watcher.PID()})
	end(pid)
	return result
}

// Behavior is a stack of message handlers that an actor keeps in a field and calls from its
// Receive method. The zero value is an empty stack. [Context.Become] replaces a single
// handler without a field.
type Behavior []ReceiveFunc

// NewBehavior returns an empty Behavior.
func NewBehavior() Behavior { return Behavior{} }

// Become replaces the whole stack with receive.
func (b *Behavior) Become(receive ReceiveFunc) { *b = Behavior{receive} }

// BecomeStacked pushes receive onto the stack.
func (b *Behavior) BecomeStacked(receive ReceiveFunc) { *b = append(*b, receive) }

// UnbecomeStacked pops the top handler, if there is one.
func (b *Behavior) UnbecomeStacked() { *b = (*b)[:max(len(*b)-1, 0)] }

// Receive calls the top handler. If the stack is empty, it logs an error and drops the message.
func (b *Behavior) Receive(ctx Context) {
	if len(*b) == 0 {
		ctx.Logger().Error("actor: Behavior is empty; call Become before Receive", "pid", ctx.Self().String())
		return
	}
	(*b)[len(*b)-1](ctx)
}
