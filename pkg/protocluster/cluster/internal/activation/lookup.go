package activation

import (
	"cmp"
	"context"
	"fmt"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
)

// This file is the owner's side of a lookup. Under one lock, a caller either finds the activation of an identity or records a new one.
// Only the caller that has recorded it starts the actor, outside the lock, and every caller waits for that start. The activation
// leaves the table once its actor has stopped or has failed to start, so that the next caller can start a new one.

// An Entry is an activation as a caller has found or recorded it in the table. The zero value means that there was none.
type Entry struct {
	Activation *Activation
	New        bool // the caller has recorded it, and must spawn its actor
	Ending     bool // it accepts no more messages

	eviction *background.Latch // not nil if it is ending because of an eviction, which it may still decline
}

// Exists reports whether e has an activation.
func (e Entry) Exists() bool { return e.Activation != nil }

// Find returns the activation of id, if it has one. Otherwise it returns an error if this member could not activate id.
func (t *Table) Find(id Identity) (Entry, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if a := t.active[id]; a != nil {
		return a.entry(), nil
	}

	if t.closed {
		return Entry{}, t.cannotActivate(id, "is leaving")
	}
	if t.Kinds[id.Kind] == nil {
		return Entry{}, t.cannotActivate(id, "does not host that kind")
	}
	if err := t.Check(id); err != nil {
		return Entry{}, t.Errors.Failed(id, err)
	}
	return Entry{}, nil
}

// Begin returns the activation of id, and records a new one if there is none. It does not block. Package ownership calls it once Find
// has succeeded, and no other member can be running id. If a start has failed while the caller was waiting, Begin returns that error
// instead. Only an activation of a strict kind has a lease and a fencing token.
func (t *Table) Begin(id Identity, since FailureSeq, lease *Lease, token actor.Token) (Entry, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if a := t.active[id]; a != nil {
		return a.entry(), nil
	}

	if t.closed {
		return Entry{}, t.cannotActivate(id, "is leaving")
	}
	if err := t.Failures.errorSince(id, since); err != nil {
		return Entry{}, err
	}

	a := t.newActivation(id, lease, token)
	t.active[a.ID] = a
	a.kind.active++
	return Entry{Activation: a, New: true}, nil
}

// Await spawns the actor if the activation is new, waits for it to start, and returns its PID or the error of its start. If the
// activation is ending, Await waits until it has stopped or has declined its eviction. It then returns two nils, and the caller must
// look for the identity again.
func (e Entry) Await(ctx context.Context) (*actor.PID, error) {
	a := e.Activation
	if e.Ending {
		return nil, a.await(ctx, cmp.Or(e.eviction, &a.ended))
	}

	if e.New {
		a.Spawn("")
	}
	if err := a.await(ctx, &a.started); err != nil {
		return nil, err
	}
	return a.Result()
}

// await waits for an event in the life of a. It returns an error if ctx is done first.
func (a *Activation) await(ctx context.Context, event *background.Latch) error {
	done := a.addWaiter(ctx) // for the detection of deadlocks
	defer done()
	if err := event.Wait(ctx); err != nil {
		return fmt.Errorf("cluster: activation of %s on %s is still in progress: %w (%w)",
			a.ID.Text(), a.table.Roster.Self().Address, err, actor.ErrNotDelivered)
	}
	return nil
}

// remove deletes a from the table, once its actor has stopped or has failed to start. It wakes the callers that are waiting for it, and
// returns the direct requests that it will never handle.
func (a *Activation) remove() {
	t := a.table
	t.mu.Lock()
	if a.life.start == failed {
		t.Failures.add(a.ID, a.life.err) // before the next activation can begin
	}
	unhandled := a.waiting
	a.waiting = nil
	a.life.markStopping()

	delete(t.active, a.ID)
	delete(t.stoppedForNewOwner, a)
	a.kind.forget(a)

	a.wakeWaiters() // after the deletion, so that they can't find a again
	if t.closed && len(t.active) == 0 {
		close(t.emptied)
	}
	t.mu.Unlock()

	t.Buffer.Bounce(a.ID, unhandled, a.life.err, 0)
}

// wakeWaiters opens the latches of a, which has left the table.
func (a *Activation) wakeWaiters() {
	if a.life.start != serving { // otherwise its start has opened it
		a.started.Open()
	}
	a.ended.Open()
	if a.life.eviction != nil {
		a.life.eviction.Open()
	}
}

// entry returns the entry of an existing activation. It requires Table.mu to be held.
func (a *Activation) entry() Entry {
	return Entry{Activation: a, Ending: a.life.ending(), eviction: a.life.eviction}
}

func (t *Table) cannotActivate(id Identity, cause string) error {
	return fmt.Errorf("cluster: cannot activate %s on %s, which %s: %w", id.Text(), t.Roster.Self().Address, cause, actor.ErrNotDelivered)
}
