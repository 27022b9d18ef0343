// Package lifetime provides the per-message contexts of an actor. Stopping the actor
// cancels all of its contexts permanently. Suspending it cancels only those of the
// messages so far.
//
// Contexts are created on demand. An actor that never uses them pays for one counter
// increment and one atomic load per message.
package lifetime

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"
)

// ErrSuspended is the cause of contexts canceled by [Lifetime.Suspend]. It wraps
// [context.Canceled].
var ErrSuspended = fmt.Errorf("actor: suspended: %w", context.Canceled)

// A Lifetime spans all messages of one actor. The zero value is ready to use. Only the
// actor may call NextMessage and MessageNumber. The other methods may be called from any goroutine.
type Lifetime struct {
	number  uint64                     // the current message's number
	state   atomic.Uint64              // flags, and the first message number after the last suspension
	current atomic.Pointer[generation] // the newest contexts; nil until one is requested
}

// Flags in Lifetime.state. The remaining bits hold a message number that only increases.
const (
	suspended = 1 << iota // since the last call to NextMessage
	stopped
	killed
	flags     = suspended | stopped | killed
	flagCount = 3
)

// generation holds the contexts of all messages between two suspensions.
//
//nolint:containedctx // its purpose is to hold contexts
type generation struct {
	from   uint64 // the first message number it covers
	ctx    context.Context
	cancel context.CancelCauseFunc

	mu       sync.Mutex
	deadline time.Time // the deadline of scoped
	scoped   context.Context
}

// NextMessage starts the next message and returns its number. A Suspend that returned before
// NextMessage affects only earlier messages, and a later one affects this message too.
func (l *Lifetime) NextMessage() uint64 {
	l.number++
	for o := l.state.Load(); o&suspended != 0; o = l.state.Load() {
		l.state.CompareAndSwap(o, l.number<<flagCount|o&(flags^suspended))
	}
	return l.number
}

// MessageNumber returns the most recent result of NextMessage.
func (l *Lifetime) MessageNumber() uint64 { return l.number }

// Suspend cancels the contexts of all messages started so far.
func (l *Lifetime) Suspend() { l.end(l.state.Or(suspended) >> flagCount) }

// end cancels the current contexts if they start at from.
func (l *Lifetime) end(from uint64) {
	if f := l.current.Load(); f != nil && f.from == from {
		f.cancel(ErrSuspended)
	}
}

// Stop cancels all current and future contexts.
func (l *Lifetime) Stop() { l.stop(stopped) }

// Kill is like Stop, but also makes Killed return true.
func (l *Lifetime) Kill() { l.stop(stopped | killed) }

func (l *Lifetime) stop(how uint64) {
	l.state.Or(how)
	if f := l.current.Load(); f != nil {
		f.cancel(nil)
	}
}

// Stopped reports whether Stop or Kill has been called.
func (l *Lifetime) Stopped() bool { return l.state.Load()&stopped != 0 }

// Killed reports whether Kill has been called.
func (l *Lifetime) Killed() bool { return l.state.Load()&killed != 0 }

// Context returns the context for a message number. If deadline is not zero, the context
// also expires then.
func (l *Lifetime) Context(number uint64, deadline time.Time) context.Context {
	f := l.generation(number)
	if deadline.IsZero() {
		return f.ctx
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.scoped == nil || !f.deadline.Equal(deadline) {
		var cancel context.CancelFunc
		f.deadline = deadline
		f.scoped, cancel = context.WithDeadline(f.ctx, deadline)
		_ = cancel // released at the deadline or with its parent
	}
	return f.scoped
}

// Value is equivalent to Context(number, deadline).Value(key), but avoids creating a
// context when none exists and none would be done.
func (l *Lifetime) Value(number uint64, deadline time.Time, key any) any {
	if l.current.Load() == nil && l.cause(number) == nil {
		return nil
	}
	// The contexts hold only package context's own values. For any other key, don't create a
	// context with a deadline, because it would stay in memory until that deadline.
	if l.generation(number).ctx.Value(key) == nil {
		return nil
	}
	return l.Context(number, deadline).Value(key)
}

// cause returns the reason that the contexts for number are canceled, or nil.
func (l *Lifetime) cause(number uint64) error {
	switch o := l.state.Load(); {
	case o&stopped != 0:
		return context.Canceled
	case o&suspended != 0 || number < o>>flagCount:
		return ErrSuspended
	}
	return nil
}

func (l *Lifetime) generation(number uint64) *generation {
	for {
		old := l.current.Load()
		from := l.state.Load() >> flagCount // loaded second, so that old cannot be newer
		fresh := number >= from
		if fresh && old != nil && old.from == from {
			return old
		}
		f := &generation{from: from}
		f.ctx, f.cancel = context.WithCancelCause(context.Background()) //nolint:forbidigo // its lifetime is independent of any caller
		if fresh && !l.current.CompareAndSwap(old, f) {
			f.cancel(nil)
			continue
		}
		if fresh && old != nil {
			old.cancel(ErrSuspended) // Suspend may have missed it
		}
		if why := l.cause(number); why != nil {
			f.cancel(why) // Stop or Suspend ran before the swap
		}
		return f
	}
}
