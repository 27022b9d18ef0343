package persistence

import (
	"context"
	"fmt"
	"reflect"

	"github.com/protocluster/workshop/pkg/protocluster/state/internal/codec"
)

// This file has the methods of a working copy that only a journal needs.
//
// A journal's handler doesn't change the state itself. It raises events, which are applied to the state and saved. From time to time, a
// save also carries a snapshot of the state, so that the next activation need not replay all events.
//
// The field workingCopy.history is nil unless the kind is a journal. It keeps a replica: a second copy of the state that only events
// change. Snapshots are taken from the replica, and a state that differs from its replica reveals a handler that has changed it directly.

// raise applies the event that raised points to, and adds it to the pending changes. It implements state.Raise.
func (w *workingCopy) raise(raised any) error {
	var event any
	if w.history != nil {
		event = w.Journal().Events().Convert(raised) // nil unless the journal has declared the type
	}
	if event == nil {
		return fmt.Errorf("the kind has no events of type %v; declare the type in its state.Journal", reflect.TypeOf(raised).Elem())
	}

	stored, err := codec.AsValue(w.Journal().Events().PrepareValue(event)) // the event's JSON
	if err != nil {
		return err
	}

	w.copyBeforeEvent() // records the state in the savepoint, so that the event can be undone
	w.pending.events = append(w.pending.events, stored)
	return w.history.Apply(w.value, event, stored) // changes the state and the replica
}

// addSnapshot adds a snapshot to toSave if one is due. The argument version estimates the record's version after the save.
//
// A snapshot is usually optional, so a failure to take one is only noted in toSave. The exception is an erasure that is followed by new
// events. Its save always needs a snapshot, without which the next activation would skip those events.
func (w *workingCopy) addSnapshot(toSave *changes, version uint64) error {
	if toSave.erase && len(toSave.events) == 0 {
		toSave.hasState = true // saving an empty state deletes the old snapshot
		return nil
	}
	if !toSave.erase && !w.history.SnapshotDue(version) {
		return nil
	}

	snapshot, err := w.history.Snapshot()
	if err != nil {
		toSave.snapshotErr = err
		if toSave.erase {
			return err
		}
		return nil
	}
	toSave.state = snapshot
	toSave.hasState = true

	// If two references in the state share memory, they would not after a load of this snapshot. The state in memory must behave the same,
	// so it is normalized, which gives each reference its own copy (normalize.go). That may happen only after later events, and would then
	// also separate references that a replay of those events leaves shared. It is therefore requested only if this snapshot needs it.
	w.needsNormalizing = w.needsNormalizing || !w.codec.LoadsIntact(w.history.Replica())
	return nil
}

// addDueSnapshot is like addSnapshot for a save without events, such as one that only stores a reply.
//
// The argument stateUsable is false if the step has panicked or could not be undone. The state in memory may then not match the events,
// so the save can carry only a snapshot from the beginning of the step, if the savepoint has one.
func (w *workingCopy) addDueSnapshot(toSave *changes, stateUsable bool) {
	if w.history == nil || toSave.empty() {
		return
	}
	if toSave.erase || len(toSave.events) > 0 {
		return // changesToSave has called addSnapshot already
	}

	if stateUsable {
		_ = w.addSnapshot(toSave, w.versionAfter(toSave)+1) // it fails only for an erasure
	} else if w.stepStart.snapshot != nil {
		toSave.state = *w.stepStart.snapshot
		toSave.hasState = true
	}
}

// extendHistory tells the history about the events and the snapshot of a step that can no longer be undone. From those, the history can
// rebuild the state if a later step fails.
func (w *workingCopy) extendHistory(toSave *changes) {
	switch {
	case w.history == nil: // the kind is not a journal
	case toSave.hasState:
		w.history.Extend(toSave.events, &toSave.state, nil)
	default:
		w.history.Extend(toSave.events, nil, toSave.snapshotErr)
	}
}

// saveOverdueSnapshot saves a snapshot at the start of an activation, if loading the state has taken a long replay. An identity that is
// only read has no other save that could carry one.
func (w *workingCopy) saveOverdueSnapshot(ctx context.Context) {
	if w.history == nil {
		return
	}
	snapshot, overdue := w.history.OverdueSnapshot()
	if !overdue {
		return
	}

	w.saver.trySnapshot(ctx, snapshot) // a failure doesn't stop the activation
	w.history.Extend(nil, &snapshot, nil)
	w.acceptedVersion = w.saver.version // the save may have advanced the version

	// The next activation will load the snapshot, so give the state in memory the form in which that load would return it.
	w.needsNormalizing = true
	w.normalize()
}
