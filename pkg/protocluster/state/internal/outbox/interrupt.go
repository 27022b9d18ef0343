package outbox

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/bridge"
)

var errDropped = fmt.Errorf("state: the call has been dropped: %w", context.Canceled)

// An interruption is the part of an Attempt through which other goroutines end it early.
type interruption struct {
	happened atomic.Bool

	mu          sync.Mutex
	scope       *scope // nil before the handler runs, and after the attempt has ended; only the actor sets it
	deferred    bool   // the actor is deciding what to save
	placeholder string // the ID of the attempt's placeholder, if it has one
	rowDeleted  bool   // the actor itself has deleted the attempt's row
}

// A scope is the cancellation of an attempt's context.
//
// A goroutine that a handler starts may keep the context, so a scope cannot be canceled when its attempt ends. To keep scopes from
// piling up until the actor stops, later attempts reuse them. An interruption therefore also cancels what such goroutines do.
type scope struct {
	ctx    context.Context //nolint:containedctx // its purpose is to hold a context
	cancel context.CancelCauseFunc
}

// Interrupted reports whether an interruption has taken effect. If so, no further step of p may be saved.
func (p *Attempt) Interrupted() bool { return p.interruption.happened.Load() }

// DeferInterrupts keeps Interrupted from changing until AllowInterrupts is called, so that a step is either saved or interrupted.
func (p *Attempt) DeferInterrupts() {
	p.interruption.update(func(i *interruption) { i.deferred = true })
}

// AllowInterrupts undoes DeferInterrupts. Call it after SetPlaceholder.
func (p *Attempt) AllowInterrupts() {
	p.interruption.update(func(i *interruption) {
		i.deferred = false
		if p.placeholder != nil {
			i.placeholder = p.placeholder.ID
		}
	})
}

// outliveRow records that the step that is ending deletes the row of p, which must then not be taken for dropped.
func (p *Attempt) outliveRow() { p.interruption.update(func(i *interruption) { i.rowDeleted = true }) }

// placeholderID returns the ID of the placeholder of p, which may not be saved yet, or "". Any goroutine may call it.
func (p *Attempt) placeholderID() (id string) {
	p.interruption.update(func(i *interruption) { id = i.placeholder })
	return id
}

// interruptDropped interrupts an attempt that has neither its row nor the given placeholder in the store. That cancels the context of its
// handler, and with it the work of its grain.Await. Once those have returned, the attempt ends with commit.Redeliver and saves nothing.
// It does nothing if the actor itself may have deleted or replaced those rows. Any goroutine may call it, and it doesn't block.
func (p *Attempt) interruptDropped(placeholder string) {
	p.interruption.update(func(i *interruption) {
		actorMayHaveDeleted := i.rowDeleted || i.placeholder != placeholder || i.deferred
		if isRunning := i.scope != nil; isRunning && !actorMayHaveDeleted {
			i.happened.Store(true)
			i.scope.cancel(errDropped)
		}
	})
}

// update calls change while holding i.mu, which keeps other attempts from getting the scope.
func (i *interruption) update(change func(*interruption)) {
	i.mu.Lock()
	defer i.mu.Unlock()
	change(i)
}

// Interruptible returns the context for the handler of p, which Begin has admitted or which has returned from the stash.
func (in *Inbox) Interruptible(ctx actor.Context, p *Attempt) actor.Context {
	s := p.interruption.scope
	if s == nil {
		in.kind.running.add(p, in.client.Node())
	}
	if s == nil || !p.Interrupted() && s.ctx.Err() != nil { // the lease may have lapsed while p was stashed
		s = in.takeScope(ctx)
		p.interruption.update(func(i *interruption) { i.scope = s })
	}
	return ctx.System().Internal(bridge.Key{}).WithScope(ctx, s.ctx)
}

// takeScope returns a scope that no attempt is using.
func (in *Inbox) takeScope(ctx actor.Context) *scope {
	for i, s := range slices.Backward(in.scopes) {
		in.scopes = in.scopes[:i]
		if s.ctx.Err() == nil {
			return s
		}
	}
	s := new(scope)
	s.ctx, s.cancel = ctx.System().Internal(bridge.Key{}).NewScope(ctx)
	return s
}

// releaseScope takes back the scope of p, which has ended.
func (in *Inbox) releaseScope(p *Attempt) {
	if s := p.interruption.scope; s != nil {
		p.interruption.update(func(i *interruption) { i.scope = nil })
		in.scopes = append(in.scopes, s)
		in.kind.running.remove(p)
	}
}

// CancelContexts cancels the contexts of all attempts, because the activation has ended. A restart would not cancel them.
func (in *Inbox) CancelContexts() {
	for _, p := range in.unfinished {
		in.releaseScope(p)
	}
	for _, s := range in.scopes {
		s.cancel(nil)
	}
	in.scopes = nil
}
