package persistence

import (
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/codec"
)

// This file normalizes the state: it gives the state in memory the form in which a load would return it.
//
// Suppose that a handler runs s.Best = s.Current, so that two fields point to one value. JSON stores that value twice, so after a reload, a
// change through s.Current would no longer affect s.Best. To make the grain behave the same with and without a reload, the library gives
// one of the fields a copy once the message has ended. The entries of a state.Map that the message has used become JSON again then too.
//
// A continuation complicates this, because it may hold a pointer into the state while other messages run. If the memory behind that
// pointer were replaced with a copy, the continuation's changes would be lost. workingCopy.borrowed records such memory, which then stays
// in its place.

// normalizeAfter normalizes as much of the state as it safely can, after a step that has ended.
func (rn *runner) normalizeAfter(step *step) {
	working := rn.workingCopy
	if working.maps.HasOpenEntries() { // even a read decodes the entries that it uses, although it may not have compared the state
		working.needsNormalizing = true
	}

	switch {
	case rn.pendingContinuations == 0:
		// No continuation can hold a pointer.
		working.normalize()

	case working.history != nil:
		// In a journal, only events make references share memory, and that sharing belongs to no message. It waits until no continuation is
		// pending.

	case step.pendingContinuations > 0:
		// The step's own message continues later, so record the memory that it may be holding.
		used, others := working.maps.ValuesByUse()
		working.borrowed.Add(step.trackedMessage, working.value, used, others)
		working.borrowed.FindOwners(working.value, working.maps.OpenValues())

		// Every value counts as held here, so this only forgets the deleted entries, and which entries the step has used.
		working.maps.Close(func(any) bool { return true })

	default:
		// The step's message has ended, but others are waiting.
		working.borrowed.Release(step.trackedMessage)
		if working.needsNormalizing {
			working.borrowed.FindOwners(working.value, working.maps.OpenValues())
			working.separateReferences()
		}
	}
}

// normalize normalizes the whole state, if it may need that. Call it between two steps, and only if no continuation is pending.
//
// A journal needs it only when it takes a snapshot, because a load replays the later events, and so recreates any sharing that they cause.
func (w *workingCopy) normalize() {
	if !w.needsNormalizing && w.borrowed.IsZero() {
		return
	}

	w.borrowed = codec.Borrowed{}
	w.separateReferences()
	if w.history != nil {
		w.codec.Unalias(w.history.Replica())
	}
}

// separateReferences normalizes the state, except for the memory in w.borrowed.
func (w *workingCopy) separateReferences() {
	w.needsNormalizing = false
	w.storedUnknownFields = w.codec.UnaliasState(w.value, w.storedUnknownFields, w.borrowed, w.maps.OpenValues()...)

	// The entries of a state.Map that no waiting message holds become JSON. The others stay decoded, but a call that has ended may have put
	// its own memory into them, which is replaced with copies.
	w.maps.Close(w.borrowed.SharesMemoryWith)
	for _, value := range w.maps.OpenValues() {
		w.borrowed.CopyTheRest(value)
	}
}
