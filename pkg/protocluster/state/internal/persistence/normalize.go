package persistence

import (
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/codec"
)

// This file normalizes the state: it gives the state in memory the form in which a load would return it.
//
// Suppose that a handler runs s.Best = s.Current, so that two fields point to one value. JSON stores that value twice, so after a reload, a
// change through s.Current would no longer affect s.Best. To make the grain behave the same with and without a reload, the library gives
// one of the fields a copy once the message has ended.
//
// A state.Map keeps its entries as JSON. An entry that a handler uses is decoded, and is then called open. Normalizing also closes such
// entries, which turns them back into JSON.
//
// A continuation complicates both jobs, because it may hold a pointer into the state while other messages run. If the memory behind that
// pointer were replaced, the continuation's changes would be lost. Such memory is called borrowed, and stays in its place.
// workingCopy.borrowed records it.

// normalizeAfter normalizes as much of the state as it safely can, after a step that has ended.
func (rn *runner) normalizeAfter(step *step) {
	// Usually, encoding the state sets needsNormalizing. A read may skip the encoding, but still opens the entries that it uses.
	working := rn.workingCopy
	if working.maps.HasOpenEntries() {
		working.needsNormalizing = true
	}

	switch {
	case rn.pendingContinuations == 0:
		// No message has a continuation, so nothing is borrowed.
		working.normalize()

	case working.history != nil:
		// The kind is a journal. Only its events make references share memory, so the sharing belongs to no message, and is left in place
		// until no continuation is pending.

	case step.pendingContinuations > 0:
		// The step's own message continues later.
		working.lendTo(step.trackedMessage)

	default:
		// The step's message has ended, but other messages have continuations. Normalize what lies outside their borrowed memory.
		working.borrowed.Release(step.trackedMessage)
		if working.needsNormalizing {
			working.separateReferences()
		}
	}
}

// lendTo records the memory that msg may point to while it waits for a continuation.
func (w *workingCopy) lendTo(msg *trackedMessage) {
	// The message borrows the whole state, and the map entries that its latest step has used. Of the other open entries, it keeps those
	// that its earlier steps have used, and those that have come from the rest of the state.
	used, others := w.maps.ValuesByUse()
	w.borrowed.Add(msg, w.value, used, others)

	// Keep every value open. The call only forgets the deleted entries, and resets the record of use for the next step.
	w.maps.CloseExcept(func(any) bool { return true })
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
	if w.history != nil { // a journal has a second copy of the state, from which it takes its snapshots
		w.codec.Unalias(w.history.Replica())
	}
}

// separateReferences normalizes the state, except for the memory in w.borrowed.
func (w *workingCopy) separateReferences() {
	w.needsNormalizing = false

	// Give the references that share memory their own copies. The stored fields that the state's type lacks move along with their structs.
	w.storedUnknownFields = w.codec.UnaliasState(w.value, w.storedUnknownFields, w.borrowed, w.maps.OpenValues()...)

	// Close the map entries that are not borrowed. A call that has ended may have put its own memory into the others, so replace that
	// memory with copies.
	w.maps.CloseExcept(w.borrowed.SharesMemoryWith)
	for _, value := range w.maps.OpenValues() {
		w.borrowed.CopyTheRest(value)
	}
}
