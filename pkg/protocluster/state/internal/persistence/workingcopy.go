package persistence

import (
	"context"
	"fmt"
	"sync/atomic"

	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/codec"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/index"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/journal"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/mapfield"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/reminder"
)

// A workingCopy is an identity's state in memory, together with the other changes that the running step has made. A handler changes the
// state directly, through the pointer from state.Of. When its step ends, one of two things happens:
//
//   - The changes are accepted. changesToSave copies them for the saver, and accept makes the present state the new baseline, with which
//     the next step is compared (encoding.go). The save itself may happen later.
//   - They are rolled back to a savepoint (savepoint.go).
//
// A journal stores events instead of its state, so it has no baseline; see journal.go. Only the actor may use a workingCopy.
type workingCopy struct {
	*activationInfo

	codec *codec.Codec // encodes and decodes the application's state type, which the comments call T
	saver *saver

	// A handler changes these, so a savepoint restores them.
	value   any              // the state, a *T; nil until it is loaded
	pending changes          // the changes that are not part of value, such as events and posted messages
	maps    mapfield.Tracker // knows which entries of each state.Map in value have been used
	history *journal.History // nil unless the kind is a journal; a savepoint restores its replica of the state

	// These describe the state as of the load or the last accepted step.
	baseline       baseline
	index          *index.Tracker // knows the state's index keys; nil unless the kind has indexes
	hasStoredState bool           // the record has a state, or will once the accepted steps are saved
	// storedUnknownFields holds the stored fields that T lacks, because a newer release has written them. Each save writes them back.
	storedUnknownFields codec.Unknown
	// acceptedVersion estimates the stored version once the accepted steps are saved. It counts only their events, so
	// saves without events can take saver.version past it.
	acceptedVersion uint64

	// unreadableEntry is set if the running step has used an entry of a state.Map that can't be decoded. Any goroutine may set it.
	unreadableEntry atomic.Pointer[error]

	// Between messages, references in value that share memory get their own copies, as they would after a load; see normalize.go.
	needsNormalizing bool           // a step may have left such references
	borrowed         codec.Borrowed // the memory of value that pending continuations may point to, which must not be replaced
	pointersBorrowed bool           // a continuation was pending when the running step began

	// These are the savepoints in use, which a journal fills only when the handler first adds an event.
	stepStart *savepoint // the beginning of the running step; meaningless between steps
	runStart  *savepoint // the beginning of the latest run of the handler by an incoming filter; nil if the step has had none
}

// load builds the state from its stored record.
func (w *workingCopy) load(ctx context.Context, stored driver.Record) (err error) {
	if w.Journal() != nil {
		w.history = w.Journal().NewHistory(&w.client)
		w.value, err = w.history.Load(ctx, stored)
	} else {
		err = w.decode(stored)
	}
	if err != nil {
		return err
	}

	w.acceptedVersion = stored.Version
	w.hasStoredState = stored.State.JSON != nil

	// Compute the state's index keys. An identity has none unless it has a stored state or, as a journal, stored events.
	hasStoredEvents := w.history != nil && !w.history.NothingStored()
	w.index = w.indexes.Track(ctx, w.value, w.hasStoredState || hasStoredEvents)
	return nil
}

func (w *workingCopy) loaded() bool { return w.value != nil }

// decode loads a state that is not a journal's, and makes it the baseline.
func (w *workingCopy) decode(stored driver.Record) error {
	value, unknownFields, maps, err := w.codec.Activate(stored, w.noteUnreadableEntry)
	if err != nil {
		return fmt.Errorf("%w: %w", wire.ErrUnreadable, err)
	}

	// The baseline is this release's encoding of the value, and not the stored JSON. That JSON may be of an older version, lack new fields
	// or have been edited by hand. A step that only reads would then seem to have changed the state, and would rewrite it.
	data, err := w.codec.EncodeWithMarkers(value) // a marker stands for the entries of each state.Map, which are compared separately
	if err != nil {
		return fmt.Errorf("%w: %w", wire.ErrUnreadable, err)
	}

	w.value = value
	w.maps = maps
	w.storedUnknownFields = unknownFields
	loaded, err := w.encodingOf(data, w.maps.Unchanged())
	w.setBaseline(loaded)
	return err
}

// noteUnreadableEntry is called by a state.Map when a handler uses an entry that can't be decoded. It makes the step fail. The map may then
// panic, but only on the actor's goroutine, where runner.callHandler recovers.
func (w *workingCopy) noteUnreadableEntry(err error) (mayPanic bool) {
	w.unreadableEntry.CompareAndSwap(nil, &err)
	return w.onActorGoroutine()
}

// changesToSave returns what to save for a step that has ended: the pending changes, and the state if that has changed. The argument
// current is the state's encoding. The step can still be undone afterward.
func (w *workingCopy) changesToSave(step *step, current encoding) (changes, error) {
	toSave := w.pending
	var err error
	switch {
	case w.history == nil:
		err = w.addState(&toSave, step, current)
	case toSave.erase, len(toSave.events) > 0: // a journal saves its events, and only sometimes a snapshot of its state
		err = w.addSnapshot(&toSave, w.acceptedVersion+uint64(len(toSave.events)))
	}

	if err != nil {
		return changes{}, err
	}
	return toSave, nil
}

// addState adds the state, whose encoding is current, to toSave if step has changed or erased it. The kind must not be a journal.
func (w *workingCopy) addState(toSave *changes, step *step, current encoding) (err error) {
	if current.size() > max(w.maxSize, w.baseline.size) { // a state that is already too large may stay so, but not grow
		return fmt.Errorf("%s would grow to %d bytes, but its limit is %d; divide it among more grains, or raise the limit with "+
			"state.WithMaxSize", w.codec.Name(), current.size(), w.maxSize)
	}
	if !toSave.erase && !w.differsFromBaseline(current) {
		return nil
	}

	switch {
	case !w.staysUnsaved(step): // the usual case
		toSave.state, err = codec.AsValue(w.codec.PrepareState(w.value, current.data, w.unknownFields()))
		if err != nil {
			return err
		}
	case toSave.erase: // toSave.state stays empty, which deletes the stored state
	default: // no state is stored, and none needs to be
		return nil
	}

	// hasState means that the save replaces the stored state, so it is set for a deletion too.
	toSave.hasState = true
	toSave.mapRows, err = w.maps.Writes(current.maps, toSave.erase)
	return err
}

// staysUnsaved reports whether step leaves its identity without a stored state.
//
// A handler often replaces nil maps and slices with empty ones, which changes the encoding although the state is still zero. Saving that
// state would make the identity exist, and appear in indexes under the keys of the zero state. That must not happen to a grain that has
// just been erased, or that has no stored state and has only been started or read.
func (w *workingCopy) staysUnsaved(step *step) bool {
	if w.history != nil { // a journal exists once it has events
		return false
	}
	onlyStartedOrRead := !w.hasStoredState && (step.starting() || step.readOnly)
	return (w.pending.erase || onlyStartedOrRead) && w.codec.IsZero(w.value)
}

// accept makes a step's changes final in memory, so that they can no longer be rolled back. The argument toSave is the result of
// changesToSave for the encoding current, and version is the result of versionAfter for toSave.
func (w *workingCopy) accept(current encoding, toSave *changes, version uint64) {
	if toSave.hasState { // the save replaces the stored state, or deletes it if there is no JSON
		w.hasStoredState = toSave.state.JSON != nil
		w.storedUnknownFields = w.unknownFields().Remaining(w.value) // leaves out those whose structs the handler has replaced
	}
	w.maps.Accept(current.maps, toSave.hasState)
	w.pending = changes{}
	w.setBaseline(current)
	w.acceptedVersion = version
	w.index.Accept(toSave.indexKeys)
}

// versionAfter estimates the stored version after the accepted steps and the events of c. A journal uses it to space its snapshots.
func (w *workingCopy) versionAfter(c *changes) uint64 {
	return max(w.acceptedVersion, w.saver.version) + uint64(len(c.events))
}

// unknownFields returns the stored fields that T lacks, unless the pending changes erase them.
func (w *workingCopy) unknownFields() codec.Unknown {
	if w.pending.erase {
		return nil
	}
	return w.storedUnknownFields
}

// setReminder adds r to the pending changes, where it replaces any reminder with the same name.
func (w *workingCopy) setReminder(r driver.Reminder) {
	w.pending.reminders.Add(reminder.Rows{Reminder: r})
}
