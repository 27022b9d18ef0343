package persistence

import (
	"bytes"

	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/mapfield"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/undo"
)

// A savepoint is a moment to which a working copy can be rolled back, so that a failed handler leaves no changes. The runner sets one at
// the beginning of each step, and another for each run of the handler by an incoming filter.
//
// The pending changes are restored from a plain copy. The state is restored in place by an undo.Log, which has recorded the contents of
// its memory. That log may be partial, which means that the state refers to memory that the log can't restore. A rollback then encodes the
// state to check whether at least the stored fields are as they were.
type savepoint struct {
	pending changes            // the pending changes at that moment
	undoLog *undo.Log          // nil if the state can't be rolled back, because the runner expects no need for that
	maps    mapfield.Savepoint // restores the entries of each state.Map that have been used since, which undoLog doesn't cover

	// These are hashes of the encoded state. Both are usually that of the baseline: the state as of the load or the last accepted step.
	hash         [32]byte // if the state has another hash when the step ends, it has changed
	restoredHash [32]byte // a rollback that is checked must lead to this hash; it differs from hash if the state had unsaved changes

	// These are only for a journal, whose undoLog stays empty until copyBeforeEvent fills it.
	rewinds  bool          // the state has changed without a copy in undoLog, so a rollback must rebuild it from the events
	snapshot *driver.Value // the state at that moment, against which a rollback is checked; nil unless undoLog is partial
}

// setSavepoint sets point to the present, at which the state must equal the baseline. Unless undoLog is nil, it records the state there.
func (w *workingCopy) setSavepoint(point *savepoint, undoLog *undo.Log) {
	*point = savepoint{pending: w.pending, hash: w.baseline.hash, restoredHash: w.baseline.hash, undoLog: undoLog}
	if undoLog == nil {
		return
	}

	undoLog.Reset()
	if w.history == nil { // a journal's state is recorded later, by copyBeforeEvent
		undoLog.Add(w.value)
		point.maps = w.maps.Savepoint(undoLog.Add)
	}
}

// setSavepointAfterChanges is like setSavepoint, for a state that may have changed since the baseline.
func (w *workingCopy) setSavepointAfterChanges(point *savepoint, undoLog *undo.Log) {
	w.setSavepoint(point, undoLog)
	if undoLog != nil && undoLog.Partial() { // rollBack will have to check its result
		current, _ := w.encode() // after an error, the hash is zero and that check fails
		point.restoredHash = current.hash
	}
}

// copyBeforeEvent records a journal's state in each current savepoint that has no copy of it yet. Only events and state.Erase may change
// that state, so the copy can wait until the first of them.
func (w *workingCopy) copyBeforeEvent() {
	for _, point := range [...]*savepoint{w.stepStart, w.runStart} {
		canRollBack := point != nil && point.undoLog != nil
		if !canRollBack || !point.undoLog.Empty() {
			continue
		}

		// A large state is rebuilt from its events after a failure, instead of being copied for every step. Rebuilding moves the state to
		// new memory, so it is not possible while a continuation may point into the old memory (pointersBorrowed).
		if w.history.CanRewind() && !w.pointersBorrowed {
			point.rewinds = true
			continue
		}

		// Record the state and its replica, a second copy that only events change. A partial log also needs a snapshot to check against.
		point.undoLog.Add(w.value)
		point.undoLog.Add(w.history.Replica())
		if !point.undoLog.Partial() {
			continue
		}
		if snapshot, err := w.history.Snapshot(); err == nil {
			point.snapshot = &snapshot
		}
	}
}

// rollBack undoes the changes that have been made since point. It reports whether the stored fields of the state are restored, and whether
// everything else in the state is too, such as a cache that is not stored.
func (w *workingCopy) rollBack(point *savepoint) (storedFieldsRestored, fullyRestored bool) {
	w.pending = point.pending
	if point.undoLog == nil {
		return false, false
	}
	if point.rewinds {
		err := w.history.Rewind(w.value, point.pending.erase, point.pending.events)
		return err == nil, err == nil
	}

	// Restore the state in place. That needs no check if the log is complete, and the kind is not a journal.
	point.undoLog.Restore()
	mapsRestored := point.maps.Restore()
	fullyRestored = mapsRestored && !point.undoLog.Partial()
	if w.history == nil && fullyRestored {
		return true, true
	}

	// Check the result. A partial log may have missed a stored field, and a journal's handler may have changed the state before the copy
	// was taken.
	current, err := w.encode()
	if err != nil || current.hash != point.restoredHash {
		return false, fullyRestored
	}
	if w.history == nil || fullyRestored {
		return true, fullyRestored
	}

	// What remains is a journal with a partial log. For a journal, encode only compares the state with its replica, and the rollback may
	// have left both wrong in the same way. Compare the state with the savepoint's snapshot too.
	snapshot, err := w.history.Snapshot()
	if err != nil || point.snapshot == nil {
		return false, false
	}
	return bytes.Equal(snapshot.JSON, point.snapshot.JSON), false
}

// changedSince reports whether the state, whose encoding is current, or the pending changes differ from those at point.
func (w *workingCopy) changedSince(point *savepoint, current encoding) bool {
	return current.hash != point.hash || w.pendingChangedSince(point)
}

// changedDataSince is like changedSince, but ignores nil maps and slices that are now empty. The state at point must be the baseline.
func (w *workingCopy) changedDataSince(point *savepoint, current encoding) bool {
	return w.changedBeyondAllocation(current) || w.pendingChangedSince(point)
}

// differsFrom is like changedSince, but encodes the state itself. A state that can't be encoded counts as changed.
func (w *workingCopy) differsFrom(point *savepoint) bool {
	current, err := w.encode()
	return err != nil || w.changedSince(point, current)
}

// pendingChangedSince reports whether the grain is being erased, or has had events, reminders or posted messages added since point.
func (w *workingCopy) pendingChangedSince(point *savepoint) bool {
	return w.pending.erase || w.pending.countHandlerChanges() > point.pending.countHandlerChanges()
}
