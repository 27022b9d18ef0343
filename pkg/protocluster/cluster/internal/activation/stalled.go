package activation

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
)

// Stalled implements inspect.Stalls.
func (t *Table) Stalled() (all []inspect.Stall) {
	t.mu.Lock()
	stalls := maps.Clone(t.stalledSaves.stalls)
	t.mu.Unlock()

	for a, s := range stalls {
		all = append(all, inspect.Stall{ID: inspect.Identity(a.ID), Since: s.since, Error: describe(s.cause()),
			Queued: t.System.Internal(hooks.Key{}).Queued(PID(a.ID, t.System.Address()))})
	}
	return append(all, t.Buffer.stalled()...)
}

// AnyStalled reports whether any of the given activations is ending, and waiting for its store.
func (t *Table) AnyStalled(list []*Activation) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.ContainsFunc(list, func(a *Activation) bool { return a.life.ending() && t.stalledSaves.stalls[a] != nil })
}

// stalled returns the identities whose buffered messages are waiting for a start that has failed.
func (mb *MessageBuffer) stalled() (all []inspect.Stall) {
	for _, id := range mb.identities() {
		var d delay
		var queued int
		mb.with(id, func(w *queue) { d, queued = w.delay, w.messages.Len() })
		if d.cause != nil && queued > 0 {
			all = append(all, inspect.Stall{ID: inspect.Identity(id), Starting: true, Since: d.since,
				Queued: queued, Error: describe(d.cause)})
		}
	}
	return all
}

// describe returns the beginning of the text of err.
func describe(err error) string { return fmt.Sprintf("%.1000v", err) }

// DropStalled implements inspect.Stalls.
func (t *Table) DropStalled(id inspect.Identity, queued bool) []inspect.Stall {
	a := t.get(Identity(id))
	ended := slices.DeleteFunc(t.Stalled(), func(s inspect.Stall) bool { return s.ID != id })
	for i, s := range ended {
		switch {
		case s.Starting:
			ended[i].Queued = t.Buffer.drop(Identity(id), errDiscarded)
		case a != nil:
			a.discards.CompareAndSwap(false, queued)
			t.StopWithoutSaving([]*Activation{a})
		}
	}
	return ended
}

var errDiscarded = errors.New("cluster: an operator has dropped the messages of a stalled identity")
