package activation

import (
	"cmp"
	"context"
	"fmt"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
)

// This file is the owner's side of a lookup. Under one lock, a caller either finds the activation of an identity or records a new one.
// Only the caller that has recorded it starts the actor, outside the lock, and every caller waits for that start. The activation
// leaves the table once its actor has stopped or has failed to start, so that the next caller can try again.

// A Entry is an activation as a caller found or created it.
type Entry struct {
	Activation *Activation
	New        bool // the caller created it, and must spawn it
	Ending     bool // it accepts no more messages

	eviction *background.Latch // as it was in the activation
}

// Find returns the activation of id or, if there is none, the kind to activate. It returns
// an error if this member cannot activate id.
func (t *Table) Find(id Identity) (Entry, *Kind, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	a, kind := t.active[id], t.Kinds[id.Kind]
	switch {
	case a != nil:
		return a.entry(), nil, nil
	case t.closed:
		return Entry{}, nil, t.cannotActivate(id, "is leaving")
	case kind == nil:
		return Entry{}, nil, t.cannotActivate(id, "does not host that kind")
	}
	if err := t.Check(id); err != nil {
		return Entry{}, nil, t.Errors.Failed(id, err)
	}
	return Entry{}, kind, nil
}

// Begin returns the activation of id, adding one to the table if necessary. It does not
// block. If a start has failed since the given mark (see [Failures.Seq]), it returns that
// failure instead. An activation of a strict kind has a lease and a fencing token.
func (t *Table) Begin(id Identity, kind *Kind, mark uint64, lease *Lease, token actor.Token) (Entry, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if a := t.active[id]; a != nil {
		return a.entry(), nil
	} else if t.closed {
		return Entry{}, t.cannotActivate(id, "is leaving")
	}
	if err := t.Failures.since(id, mark); err != nil {
		return Entry{}, err
	}
	id.Kind = kind.Name // share one copy of the string among all activations
	a := &Activation{ID: id, table: t, kind: kind, lease: lease}
	kind.Props.Into(&a.props, actor.WithValue(grains.ActivationKey{}, a))
	if lease != nil {
		actor.Internal(hooks.Key{}).WithGuard(lease.Guard)(&a.props)
		actor.WithFence(token)(&a.props)
	}
	if kind.evicts() {
		actor.WithReceiverMiddleware(a.recordUse)(&a.props)
	}
	t.active[id] = a
	kind.active++
	return Entry{Activation: a, New: true}, nil
}

// Await spawns the activation if it is new, waits for it to start and returns the result.
// If it is ending, Await waits for it to stop or be spared and returns two nils, and the
// caller should claim the identity again.
func (c Entry) Await(ctx context.Context) (*actor.PID, error) {
	a := c.Activation
	if c.New {
		a.Spawn("")
	}
	ready := &a.started
	if c.Ending {
		ready = cmp.Or(c.eviction, &a.ended)
	}
	done := a.addWaiter(ctx)
	err := ready.Wait(ctx)
	done()
	switch {
	case err != nil:
		return nil, fmt.Errorf("cluster: activation of %s on %s is still in progress: %w (%w)",
			a.ID.Text(), a.table.Roster.Self().Address, err, actor.ErrNotDelivered)
	case c.Ending:
		return nil, nil
	}
	return a.Result()
}

// remove deletes a from the table and wakes the goroutines waiting for it to start or
// stop.
func (a *Activation) remove() {
	t := a.table
	t.mu.Lock()
	if a.life.start == failed {
		t.Failures.add(a.ID, a.life.err) // before the next activation can begin
	}
	waiting := a.waiting
	a.waiting = nil
	a.life.markStopping()
	a.kind.removeCandidate(a)
	a.kind.active--
	delete(a.kind.pinned, a)
	delete(t.active, a.ID)
	delete(t.stoppedForNewOwner, a)
	if a.life.start != serving {
		a.started.Open()
	}
	a.ended.Open()
	if a.life.eviction != nil {
		a.life.eviction.Open()
	}
	if t.closed && len(t.active) == 0 {
		close(t.emptied)
	}
	t.mu.Unlock()
	t.Buffer.Bounce(a.ID, waiting, a.life.err, 0)
}

// entry returns a claim of an existing activation. It requires Table.mu to be held.
func (a *Activation) entry() Entry {
	return Entry{Activation: a, Ending: a.life.ending(), eviction: a.life.eviction}
}

func (t *Table) cannotActivate(id Identity, cause string) error {
	return fmt.Errorf("cluster: cannot activate %s on %s, which %s: %w", id.Text(), t.Roster.Self().Address, cause, actor.ErrNotDelivered)
}
