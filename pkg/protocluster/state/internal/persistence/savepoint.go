package persistence

import (
	"bytes"

	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/mapfield"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/undo"
)

// This file rolls back the changes of a failed handler. An undo.Log restores the state's memory, and a copy restores the pending changes.

// A savepoint is a moment to which a working copy can be rolled back: the beginning of a step, or of one run of a
// handler under incoming filters.
type savepoint struct {
	pending changes

	hash         [32]byte // hash of the encoded state; a step that ends with another hash has changes to save
	restoredHash [32]byte // hash that a rollback must restore; differs from hash if the state already had unsaved changes

	// undoLog records the state's memory for rollBack, or is nil if no rollback is needed. For a journal, copyBeforeEvent fills it.
	undoLog *undo.Log
	maps    mapfield.Savepoint // restores the entries that undoLog doesn't cover
	// snapshot is a journal's state at this moment. It is set only if log cannot restore all of the state.
	snapshot *driver.Value
	// rewinds is set if a journal has changed without a copy in undoLog, so that a rollback must rebuild its state.
	rewinds bool
}

// setSavepoint sets the savepoint p to the present. Unless log is nil, it prepares log so that rollBack can restore the state.
func (w *workingCopy) setSavepoint(p *savepoint, log *undo.Log) {
	*p = savepoint{pending: w.pending, hash: w.baseline.hash, restoredHash: w.baseline.hash, undoLog: log}
	if log == nil {
		return
	}
	log.Reset()
	if w.history == nil {
		log.Add(w.value)
		p.maps = w.maps.Savepoint(log.Add)
	}
}

// setSavepointAfterChanges is like setSavepoint, for a state that may have changed since the baseline.
func (w *workingCopy) setSavepointAfterChanges(p *savepoint, log *undo.Log) {
	w.setSavepoint(p, log)
	if log != nil && log.Partial() { // log cannot restore everything, so rollBack will check its result against this hash
		e, _ := w.encode() // after an error, the hash is zero and that check fails
		p.restoredHash = e.hash
	}
}

// copyBeforeEvent copies a journal's state into each current savepoint that has no copy yet. Only events and Erase may
// change that state, so the copy can wait until the first of them. A large state is not copied, unless it must be restored in place.
func (w *workingCopy) copyBeforeEvent() {
	for _, p := range [...]*savepoint{w.stepStart, w.runStart} {
		if p == nil || p.undoLog == nil || !p.undoLog.Empty() {
			continue
		}
		if w.history.CanRewind() && !w.pointersBorrowed {
			p.rewinds = true
			continue
		}
		p.undoLog.Add(w.value)
		p.undoLog.Add(w.history.Replica())
		if !p.undoLog.Partial() {
			continue
		}
		if snapshot, err := w.history.Snapshot(); err == nil {
			p.snapshot = &snapshot
		}
	}
}

// changedSince reports whether the state, whose encoding is e, or the pending changes differ from those at p.
func (w *workingCopy) changedSince(p *savepoint, e encoding) bool {
	return e.hash != p.hash || w.pendingChangedSince(p)
}

// changedDataSince is like changedSince, but ignores that nil maps and slices are now empty. The state at p must be the baseline.
func (w *workingCopy) changedDataSince(p *savepoint, e encoding) bool {
	return w.changedBeyondAllocation(e) || w.pendingChangedSince(p)
}

func (w *workingCopy) pendingChangedSince(p *savepoint) bool {
	return w.pending.erase || w.pending.countHandlerChanges() > p.pending.countHandlerChanges()
}

// differsFrom is like changedSince, but encodes the state itself.
func (w *workingCopy) differsFrom(p *savepoint) bool {
	e, err := w.encode()
	return err != nil || w.changedSince(p, e)
}

// rollBack undoes the changes made since p. It reports whether the stored fields are restored, and
// whether everything else in the state is too.
func (w *workingCopy) rollBack(p *savepoint) (restored, fullyRestored bool) {
	w.pending = p.pending
	if p.undoLog == nil {
		return false, false
	}
	if p.rewinds {
		err := w.history.Rewind(w.value, p.pending.erase, p.pending.events)
		return err == nil, err == nil
	}

	p.undoLog.Restore()
	mapsRestored := p.maps.Restore()
	fullyRestored = mapsRestored && !p.undoLog.Partial()
	if w.history == nil && fullyRestored {
		return true, true
	}
	if e, err := w.encode(); err != nil || e.hash != p.restoredHash {
		return false, fullyRestored
	}
	if w.history == nil || fullyRestored {
		return true, fullyRestored
	}

	// For a journal, encode only compares the state with its replica. An incomplete rollback leaves both wrong in the
	// same way, so compare the state with the savepoint's snapshot too.
	now, err := w.history.Snapshot()
	return err == nil && p.snapshot != nil && bytes.Equal(now.JSON, p.snapshot.JSON), false
}
