package outbox

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
)

// This file interrupts a running attempt whose call an operator has dropped: it cancels the handler's context, and keeps the
// attempt from saving anything. running.go finds those attempts.

var errDropped = fmt.Errorf("state: the call has been dropped: %w", context.Canceled)

// An interruption is the part of an Attempt through which other goroutines end it early.
type interruption struct {
	happened atomic.Bool

	mu            sync.Mutex
	scope         *cancelScope // nil before the handler runs, and after the attempt has ended; only the actor sets it
	deferred      bool         // the actor is deciding what to save
	placeholderID string       // the ID of the attempt's placeholder, if it has one
	rowDeleted    bool         // the actor itself has deleted the attempt's row
}

// A cancelScope is a context that one attempt at a time runs in, and the function that cancels it.
//
// A goroutine that a handler starts may keep the context, so a scope cannot be canceled when its attempt ends. To keep scopes from
// piling up until the actor stops, later attempts reuse them. An interruption therefore also cancels what such goroutines do.
type cancelScope struct {
	ctx    context.Context //nolint:containedctx // its purpose is to hold a context
	cancel context.CancelCauseFunc
}

// Interrupted reports whether an interruption has taken effect. If so, no further step of p may be saved.
func (p *Attempt) Interrupted() bool { return p.interruption.happened.Load() }

// DeferInterrupts keeps Interrupted from changing until AllowInterrupts is called, so that a step is either saved or interrupted.
func (p *Attempt) DeferInterrupts() {
	p.interruption.withLock(func(i *interruption) { i.deferred = true })
}

// AllowInterrupts undoes DeferInterrupts. Call it after SetPlaceholder.
func (p *Attempt) AllowInterrupts() {
	p.interruption.withLock(func(i *interruption) {
		i.deferred = false
		if p.placeholder != nil {
			i.placeholderID = p.placeholder.ID
		}
	})
}

// noteRowDeleted records that the step that is ending deletes the row of p, which must then not be taken for dropped.
func (p *Attempt) noteRowDeleted() {
	p.interruption.withLock(func(i *interruption) { i.rowDeleted = true })
}

// placeholderID returns the ID of the placeholder of p, which may not be saved yet, or "". Any goroutine may call it.
func (p *Attempt) placeholderID() (id string) {
	p.interruption.withLock(func(i *interruption) { id = i.placeholderID })
	return id
}

// InterruptDropped interrupts an attempt that has neither its row nor the given placeholder in the store. That cancels the context of its
// handler, and with it the work of its grain.Await. Once those have returned, the attempt ends with commit.RetryUncounted and saves
// nothing. It does nothing if the actor itself may have deleted or replaced those rows. Any goroutine may call it, and it doesn't block.
func (p *Attempt) InterruptDropped(placeholder string) {
	p.interruption.withLock(func(i *interruption) {
		actorMayHaveDeleted := i.rowDeleted || i.placeholderID != placeholder || i.deferred
		if isRunning := i.scope != nil; isRunning && !actorMayHaveDeleted {
			i.happened.Store(true)
			i.scope.cancel(errDropped)
		}
	})
}

// withLock calls change while holding i.mu, which keeps other attempts from getting the scope.
func (i *interruption) withLock(change func(*interruption)) {
	i.mu.Lock()
	defer i.mu.Unlock()
	change(i)
}

// Interruptible returns the context for the handler of p, which Begin has admitted or which has returned from the stash.
func (in *Inbox) Interruptible(ctx actor.Context, p *Attempt) actor.Context {
	s := p.interruption.scope
	isFirstStep := s == nil
	if isFirstStep {
		in.kind.running.add(p, in.client.Node())
	}

	// Without an interruption, a scope is canceled only if the member's lease has lapsed, which may happen while p is stashed.
	leaseLapsed := !isFirstStep && !p.Interrupted() && s.ctx.Err() != nil
	if isFirstStep || leaseLapsed {
		s = in.takeScope(ctx)
		p.interruption.withLock(func(i *interruption) { i.scope = s })
	}
	return ctx.System().Internal(hooks.Key{}).WithScope(ctx, s.ctx)
}

// takeScope returns a scope that no attempt is using.
func (in *Inbox) takeScope(ctx actor.Context) *cancelScope {
	for i, s := range slices.Backward(in.idleScopes) {
		in.idleScopes = in.idleScopes[:i]
		if s.ctx.Err() == nil {
			return s
		}
	}
	s := new(cancelScope)
	s.ctx, s.cancel = ctx.System().Internal(hooks.Key{}).NewScope(ctx)
	return s
}

// releaseScope takes back the scope of p, which has ended.
func (in *Inbox) releaseScope(p *Attempt) {
	if s := p.interruption.scope; s != nil {
		p.interruption.withLock(func(i *interruption) { i.scope = nil })
		in.idleScopes = append(in.idleScopes, s)
		in.kind.running.remove(p)
	}
}

// CancelContexts cancels the contexts of all attempts, because the activation has ended. A restart would not cancel them.
func (in *Inbox) CancelContexts() {
	for _, p := range in.unfinished {
		in.releaseScope(p)
	}
	for _, s := range in.idleScopes {
		s.cancel(nil)
	}
	in.idleScopes = nil
}
