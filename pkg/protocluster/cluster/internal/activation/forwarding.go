package activation

import (
	"context"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
)

// This file keeps the order of one-way messages through a move. The new owner starts an identity only when the old one has
// released it, and until then takes only forwarded messages. The old owner therefore delays its release until the new one has those.
// It also waits for the confirmation of the messages that the identity has sent, which its next activation could overtake.
//
// An identity can come back while its messages are on their way. They then return as forwarded messages, and are older than all others.
// So a member keeps none back when it passes some on, takes no new ones while it is forwarding, and makes a start wait for them.

// maxForwardingWait is how long a release waits for that. The identity handles no calls meanwhile.
const maxForwardingWait = 3 * time.Second

// A Forwarder keeps the one-way messages that this member forwards until their new host has confirmed them.
type Forwarder interface {
	// Forward accepts e, unless it returns an error. It blocks while there is no room.
	Forward(ctx context.Context, id Identity, to *actor.PID, e actor.Envelope) error
	// AwaitForwarded waits until the messages that it has accepted for id so far are confirmed or given up, or ctx is done.
	AwaitForwarded(ctx context.Context, id Identity)
	// Forwards reports whether it has messages for id.
	Forwards(id Identity) bool
	// Forwarding returns the identities for which it has messages.
	Forwarding() []Identity
	// AwaitOrigin waits until the messages that the grain id has sent from this member are confirmed or given up, the last of them
	// is as old as patience, or ctx is done.
	AwaitOrigin(ctx context.Context, id Identity, patience time.Duration)
	// Origins returns the grains that have such messages.
	Origins() []Identity
}

// AwaitForwarding waits until the owner of id has the one-way messages that this member held for it, and those that id has sent
// are confirmed, or for a few seconds.
func (mb *MessageBuffer) AwaitForwarding(ctx context.Context, id Identity) {
	mb.awaitForwarding(ctx, []Identity{id}, []Identity{id})
}

// AwaitAllForwarding is like AwaitForwarding, for all identities.
func (mb *MessageBuffer) AwaitAllForwarding(ctx context.Context) {
	parked := mb.identities() // first, because messages pass from here to the forwarder
	mb.awaitForwarding(ctx, slices.Concat(parked, mb.Forwarder.Forwarding()), mb.Forwarder.Origins())
}

func (mb *MessageBuffer) awaitForwarding(ctx context.Context, receivers, authors []Identity) {
	ctx, cancel := context.WithTimeout(ctx, maxForwardingWait)
	defer cancel()
	for _, id := range receivers {
		pollWhile(ctx, func() bool { return mb.hurryForwarding(id) })
		mb.Forwarder.AwaitForwarded(ctx, id)
	}
	for _, id := range authors {
		if _, moved := mb.ownerElsewhere(id); moved && !mb.table.has(id) { // one that is staying keeps sending
			mb.Forwarder.AwaitOrigin(ctx, id, maxForwardingWait)
		}
	}
}

// hurryForwarding reports whether id belongs elsewhere, and its task may have one-way messages left to forward. If those are buffered with
// a request, it interrupts that request's lookup, which is waiting for the handoff.
func (mb *MessageBuffer) hurryForwarding(id Identity) (pending bool) {
	if _, moved := mb.ownerElsewhere(id); !moved {
		return false
	}
	mb.with(id, func(w *queue) {
		requests := w.messages.Requests()
		onlyRequests := requests > 0 && !hasOneWay(&w.messages) // if the queue is empty, the task may have the last message
		if pending = !onlyRequests && !w.delay.circles(); pending && requests > 0 {
			w.interrupt()
		}
	})
	return pending
}

// bypass must be called before the buffered messages for id go to another member. An activation that is starting here has newer ones
// in its mailbox, so it must pass those on too, instead of handling them. If it has any, and id can come back, bypass returns that
// activation, and the buffered messages must wait for it to end.
func (t *Table) bypass(id Identity) (awaited *Activation) {
	t.Failures.noteMove(id)
	a := t.get(id)
	if a == nil || a.Started().IsOpen() {
		return nil
	}

	a.bypassed.Store(true)
	t.stop([]*Activation{a}, stopAfterCurrent)
	if t.Buffer.leaving() || len(t.withBacklog([]*Activation{a})) == 0 {
		return nil
	}
	return a
}

// IsForwarding reports whether this member is passing on the messages for id, which a new one could overtake. a is its activation, or nil.
func (t *Table) IsForwarding(id Identity, a *Activation) bool {
	return a != nil && a.bypassed.Load() || t.Forwarder.Forwards(id)
}

// awaitReturns waits until the messages that this member has forwarded for id have arrived or come back, or for a few seconds.
func (mb *MessageBuffer) awaitReturns(ctx context.Context, id Identity) {
	if mb.Forwarder.Forwards(id) {
		ctx, cancel := context.WithTimeout(ctx, maxForwardingWait)
		defer cancel()
		mb.Forwarder.AwaitForwarded(ctx, id)
	}
}

// StopForNewOwner is like Drop, for activations whose new owner has waited long enough. It reports whether that owner should still wait
// for their queued messages, which follow only once a handler has returned. That ends grains.PassOnWithin after the first call.
func (t *Table) StopForNewOwner(list []*Activation) (passingOn bool) {
	t.StopWithoutSaving(list)
	list = t.withBacklog(list)

	t.mu.Lock()
	defer t.mu.Unlock()
	for _, a := range list {
		if _, again := t.stoppedForNewOwner[a]; !again && !a.ended.IsOpen() {
			t.stoppedForNewOwner[a] = time.Now()
		}
		passingOn = passingOn || a.ended.IsOpen() || time.Since(t.stoppedForNewOwner[a]) < grains.PassOnWithin
	}
	return passingOn
}

// withBacklog returns those of the given ending activations that have queued messages.
func (t *Table) withBacklog(list []*Activation) []*Activation {
	return slices.DeleteFunc(slices.Clone(list), func(a *Activation) bool {
		queued := t.System.Internal(hooks.Key{}).Queued(PID(a.ID, t.System.Address()))
		return queued == 0 || queued == 1 && a.hasStarted() // that one is the PoisonPill
	})
}

// AwaitStarts waits for the starts that buffered messages have asked for, unless they have already failed, or until ctx is done. A
// member that is leaving begins none, and may have no host to forward the messages to. From now on, AboutToLeave returns true.
func (t *Table) AwaitStarts(ctx context.Context) {
	t.aboutToLeave.Store(true)
	pollWhile(ctx, func() bool { return slices.ContainsFunc(t.Buffer.identities(), t.awaitsFirstStart) })
}

// AboutToLeave reports whether this member must accept no new one-way messages for inactive identities. Their senders keep them, and
// look the identities up instead.
func (t *Table) AboutToLeave() bool { return t.aboutToLeave.Load() }

func (t *Table) awaitsFirstStart(id Identity) (awaits bool) {
	if _, moved := t.Buffer.ownerElsewhere(id); moved {
		return false
	}
	_, failure := t.Failures.Last(id)
	onlySlow := failure == nil && t.starting(id) // a lookup may have timed out
	t.Buffer.with(id, func(w *queue) { awaits = w.messages.Len() > 0 && (w.delay.cause == nil || onlySlow) })
	return awaits
}

func (t *Table) has(id Identity) bool { return t.get(id) != nil }

// starting reports whether id has an activation whose start has yet to succeed or fail.
func (t *Table) starting(id Identity) bool {
	a := t.get(id)
	return a != nil && !a.Started().IsOpen()
}

// willTakeBuffered reports whether id has an activation that has yet to take its buffered messages.
func (t *Table) willTakeBuffered(id Identity) bool {
	a := t.get(id)
	return a != nil && !a.tookBuffered.Load()
}

// pollWhile returns once the condition is false, or ctx is done.
func pollWhile(ctx context.Context, condition func() bool) {
	for condition() {
		if !background.Sleep(ctx, retryPause) {
			return
		}
	}
}
