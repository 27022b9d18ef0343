package persistence

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"reflect"
	"slices"
	"sync/atomic"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/codec"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/index"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/journal"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/mapfield"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/reminder"
)

// This file keeps the state in memory, and finds out what a step has changed. An ordinary state
// is encoded and compared with its baseline by hash, except that package mapfield tracks the entries of a state.Map. A journal stores
// events instead, and from time to time a snapshot. Its replica is a second copy of the state that only events change, which reveals a
// handler's direct changes.

const defaultMaxSize = 64 << 20

// A workingCopy is an identity's state in memory, together with the other changes that the running step has made. When a step
// ends, its changes are either accepted, which means that a pending commit has a copy of them for the [saver], or rolled back to a
// savepoint. Only the actor may use it.
//
// A handler changes only value, pending and the history's replica, and a savepoint restores exactly those. The other
// fields change when a step is accepted.
type workingCopy struct {
	*activationInfo

	codec *codec.Codec
	saver *saver

	value   any              // *T; nil until loaded
	pending changes          // the changes since the baseline that are not in value, such as events and posted messages
	history *journal.History // nil unless the kind stores events
	index   *index.Tracker   // nil unless it has indexes
	maps    mapfield.Tracker

	// unreadableEntry is set if the running step has used an entry of a state.Map that can't be decoded. Any goroutine may set it.
	unreadableEntry atomic.Pointer[error]

	hasStoredState      bool // the record has a state once the accepted steps are saved
	baseline            baseline
	storedUnknownFields codec.Unknown // the stored fields that T lacks, as of the baseline; each save writes them back

	// acceptedVersion estimates the stored version once the accepted steps are saved. It counts only their events, so
	// saves without events can take saver.version past it.
	acceptedVersion uint64

	needsNormalizing bool // a step may have left value in another form than a load would return; see normalize
	pointersBorrowed bool // a continuation that was pending when the step began may hold a pointer into value

	borrowed codec.Borrowed // the memory of value that pending continuations may use; zero unless one has been pending since normalize

	// Incoming filters may run the handler several times in one step, and each run can be undone by itself.
	stepStart *savepoint // of the running step; meaningless between steps
	runStart  *savepoint // of the latest such run; nil if the step has had none
}

// An encoding is the state as JSON, with the hashes that reveal a change. A journal's is always zero, because its changes are its events.
type encoding struct {
	data          []byte              // has a marker in place of each state.Map with entries
	maps          mapfield.Difference // the changes to those since the baseline
	dataHash      [32]byte
	unorderedHash uint64   // of data; ignores the order of the bytes
	hash          [32]byte // of data and maps; equal to dataHash if no map has changed
	plainHash     [32]byte // like dataHash, but without the empty maps that protobuf or omitempty leaves out
}

// size returns the approximate length of the whole state's JSON.
func (e encoding) size() int { return len(e.data) + e.maps.Size() }

// A baseline describes the state as it was loaded or last accepted. A state with another hash has changes to save.
type baseline struct {
	hash           [32]byte
	plainHash      [32]byte
	unorderedHash  uint64
	size           int                  // of its encoding
	nilCollections codec.NilCollections // its maps and slices that were nil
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
	exists := w.hasStoredState || w.history != nil && !w.history.NothingStored()
	w.index = w.indexes.Track(ctx, w.value, exists)
	return nil
}

func (w *workingCopy) loaded() bool { return w.value != nil }

// decode loads a state that is not a journal's.
func (w *workingCopy) decode(stored driver.Record) error {
	value, unknown, maps, err := w.codec.Activate(stored, w.noteUnreadableEntry)
	if err != nil {
		return fmt.Errorf("%w: %w", wire.ErrUnreadable, err)
	}
	// The baseline is the current encoding rather than the stored one, which may be of an older version,
	// lack new fields or have been edited by hand. Reading the state must not rewrite it.
	data, err := w.codec.EncodeWithMarkers(value)
	if err != nil {
		return fmt.Errorf("%w: %w", wire.ErrUnreadable, err)
	}

	w.value = value
	w.maps = maps
	w.storedUnknownFields = unknown
	e, err := w.encodingOf(data, w.maps.Unchanged())
	w.setBaseline(e)
	return err
}

// noteUnreadableEntry is a mapfield.UnreadableFunc.
func (w *workingCopy) noteUnreadableEntry(err error) (mayPanic bool) {
	w.unreadableEntry.CompareAndSwap(nil, &err)
	return w.onActorGoroutine()
}

// saveOverdueSnapshot saves a journal's snapshot after a long replay, because an identity that is only read has no other save to carry it.
func (w *workingCopy) saveOverdueSnapshot(ctx context.Context) {
	if w.history == nil {
		return
	}
	snapshot, overdue := w.history.OverdueSnapshot()
	if !overdue {
		return
	}

	w.saver.trySnapshot(ctx, snapshot)
	w.history.Extend(nil, &snapshot, nil)
	w.acceptedVersion = w.saver.version
	w.needsNormalizing = true
	w.normalize()
}

// raise applies an event to the state and adds it to the pending changes.
func (w *workingCopy) raise(raised any) error {
	var event any
	if w.history != nil {
		event = w.Journal().Events().Convert(raised)
	}
	if event == nil {
		return fmt.Errorf("the kind has no events of type %v; declare the type in its state.Journal", reflect.TypeOf(raised).Elem())
	}
	stored, err := codec.AsValue(w.Journal().Events().PrepareValue(event))
	if err != nil {
		return err
	}

	w.copyBeforeEvent()
	w.pending.events = append(w.pending.events, stored)
	return w.history.Apply(w.value, event, stored)
}

// setReminder adds r to the pending changes, where it replaces any with the same name.
func (w *workingCopy) setReminder(r driver.Reminder) {
	w.pending.reminders.Add(reminder.Rows{Reminder: r})
}

// eraseAll resets the state and makes the next save delete the stored data.
func (w *workingCopy) eraseAll() {
	if w.history != nil {
		w.copyBeforeEvent()
		reflect.ValueOf(w.history.Replica()).Elem().SetZero()
	}
	reflect.ValueOf(w.value).Elem().SetZero()
	w.maps.Allocate()

	toOthers := slices.DeleteFunc(slices.Clone(w.pending.posts), func(m driver.Message) bool { return m.To == w.client.ID() })
	w.pending = changes{erase: true, posts: toOthers, consumedPosts: w.pending.consumedPosts}
}

// encode encodes the state. It fails if the state has changed in a way that would not be stored.
func (w *workingCopy) encode() (encoding, error) {
	if w.history != nil {
		return encoding{}, w.history.CheckReplica(w.value)
	}
	data, err := w.codec.EncodeWithMarkers(w.value)
	if err != nil {
		return encoding{}, err
	}
	maps, err := w.maps.Compare()
	if err != nil {
		return encoding{}, err
	}

	normalized, err := w.codec.CheckProtobufFields(w.value)
	if err != nil {
		return encoding{}, err
	}
	if !normalized || !w.borrowed.IsZero() { // even if the encoding is the same; a move of borrowed memory changes its owner
		w.needsNormalizing = true
	}

	e, err := w.encodingOf(data, maps)
	if err == nil && !w.differsFromBaseline(e) {
		err = w.codec.VerifyUnchanged(w.value, e.data)
	}
	return e, err
}

// encodingOf completes plain, which is the result of EncodeWithMarkers.
func (w *workingCopy) encodingOf(plain []byte, maps mapfield.Difference) (encoding, error) {
	data, err := w.codec.WithEmptyMaps(w.value, plain)
	if err != nil {
		return encoding{}, err
	}

	hash := w.hash(data)
	e := encoding{data: data, maps: maps, dataHash: hash, plainHash: hash, hash: maps.Extend(hash),
		unorderedHash: w.codec.UnorderedHash(data)}
	if !bytes.Equal(data, plain) {
		e.plainHash = w.hash(plain)
	}
	return e, nil
}

// hash returns the hash of data, the state's JSON. It covers the unknown fields, because replacing their struct with one that
// looks equal is a change.
func (w *workingCopy) hash(data []byte) [32]byte {
	return sha256.Sum256(w.codec.Merge(w.value, data, w.unknownFields()))
}

// unknownFields returns the stored fields that T lacks, unless the pending changes erase them.
func (w *workingCopy) unknownFields() codec.Unknown {
	if w.pending.erase {
		return nil
	}
	return w.storedUnknownFields
}

func (w *workingCopy) differsFromBaseline(e encoding) bool { return e.hash != w.baseline.hash }

// ignoreByteOrder returns e with the baseline's hash if it seems to differ only in the order of its bytes, as
// when a MarshalJSON method ranges over a map. Swapping two values in such a state looks the same, so use ignoreByteOrder
// only where no change is allowed. A change that it hides is saved with a later step.
func (w *workingCopy) ignoreByteOrder(e encoding) encoding {
	sameBytes := e.unorderedHash == w.baseline.unorderedHash && e.maps.Empty()
	if w.differsFromBaseline(e) && sameBytes && w.codec.EncodingVaries(w.value) {
		e.dataHash = w.baseline.hash
		e.hash = w.baseline.hash
		e.plainHash = w.baseline.plainHash
	}
	return e
}

// changedBeyondAllocation reports whether the state, whose encoding is e, differs from the baseline in more than that
// some nil maps and slices are now empty.
func (w *workingCopy) changedBeyondAllocation(e encoding) bool {
	if !w.differsFromBaseline(e) {
		return false
	}
	data, err := w.codec.EncodeWithNils(w.value, w.baseline.nilCollections)
	return err != nil || w.hash(data) != w.baseline.plainHash || w.maps.ChangesData(e.maps)
}

// hasUnsavedChanges reports whether anything has changed since the baseline.
func (w *workingCopy) hasUnsavedChanges() bool {
	e, err := w.encode()
	stateChanged := err == nil && w.differsFromBaseline(e)
	return stateChanged || !w.pending.empty()
}

// staysUnsaved reports whether the step s leaves its identity without a stored state, although it may have made empty maps and slices.
// Storing those would give an identity that is erased, or only started or read, the index keys of the zero state.
func (w *workingCopy) staysUnsaved(s *step) bool {
	_, isStart := s.ctx.Message().(*actor.Started)
	mayStayUnsaved := w.pending.erase || !w.hasStoredState && (isStart || s.readOnly)
	return mayStayUnsaved && w.history == nil && w.codec.IsZero(w.value)
}

// changesToSave returns the pending changes together with the state, whose encoding at the end of s is e. The step can still be undone
// afterward.
func (w *workingCopy) changesToSave(s *step, e encoding) (changes, error) {
	c := w.pending
	var err error
	switch {
	case w.history != nil:
		if c.erase || len(c.events) > 0 {
			err = w.addSnapshot(&c, w.acceptedVersion+uint64(len(c.events)))
		}
	case e.size() > max(w.maxSize, w.baseline.size): // a state that is already too large may stay so
		err = fmt.Errorf("%s would grow to %d bytes, but its limit is %d; divide it among more grains, or raise the limit with "+
			"state.WithMaxSize", w.codec.Name(), e.size(), w.maxSize)
	case c.erase || w.differsFromBaseline(e) && !w.staysUnsaved(s):
		c.hasState = true // saving an empty state deletes the old one
		if !w.staysUnsaved(s) {
			c.state, err = codec.AsValue(w.codec.PrepareState(w.value, e.data, w.unknownFields()))
		}
		if err == nil {
			c.mapRows, err = w.maps.Writes(e.maps, c.erase)
		}
	}

	if err != nil {
		return changes{}, err
	}
	return c, nil
}

// addSnapshot adds a snapshot of a journal's state to c if its save, which will lead to about the given version, may need one.
// It fails only for an erasure.
func (w *workingCopy) addSnapshot(c *changes, version uint64) error {
	if c.erase && len(c.events) == 0 {
		c.hasState = true // saving an empty state deletes the old snapshot
		return nil
	}
	if !c.erase && !w.history.SnapshotDue(version) {
		return nil
	}

	snapshot, err := w.history.Snapshot()
	if err != nil {
		c.snapshotErr = err
		if c.erase { // without a snapshot, the next activation would skip the new events
			return err
		}
		return nil
	}
	c.state = snapshot
	c.hasState = true
	// Normalizing may have to wait for later events, whose shared references a load would keep.
	w.needsNormalizing = w.needsNormalizing || !w.codec.LoadsIntact(w.history.Replica())
	return nil
}

// addDueSnapshot is like addSnapshot for changes without events, such as a stored reply, which changesToSave doesn't cover.
// Unless stateUsable is set, the state in memory no longer matches the events, so only the savepoint's snapshot will do.
func (w *workingCopy) addDueSnapshot(c *changes, stateUsable bool) {
	if w.history == nil || c.erase || len(c.events) > 0 || c.empty() {
		return
	}
	if stateUsable {
		_ = w.addSnapshot(c, w.versionAfter(c)+1) // c is no erasure
	} else if w.stepStart.snapshot != nil {
		c.state = *w.stepStart.snapshot
		c.hasState = true
	}
}

// extendHistory tells a journal about the changes of a step that has ended.
func (w *workingCopy) extendHistory(c *changes) {
	switch {
	case w.history == nil:
	case c.hasState:
		w.history.Extend(c.events, &c.state, nil)
	default:
		w.history.Extend(c.events, nil, c.snapshotErr)
	}
}

// versionAfter estimates the stored version after the accepted steps and the events of c.
func (w *workingCopy) versionAfter(c *changes) uint64 {
	return max(w.acceptedVersion, w.saver.version) + uint64(len(c.events))
}

// accept records that a pending commit has c, the result of changesToSave, so that those changes can no longer be rolled back. The argument
// version is the result of versionAfter for c.
func (w *workingCopy) accept(e encoding, c *changes, version uint64) {
	if c.hasState {
		w.hasStoredState = c.state.JSON != nil
		w.storedUnknownFields = w.unknownFields().Remaining(w.value)
	}
	w.maps.Accept(e.maps, c.hasState)
	w.pending = changes{}
	w.setBaseline(e)
	w.acceptedVersion = version
	w.index.Accept(c.indexKeys)
}

func (w *workingCopy) setBaseline(e encoding) {
	w.baseline = baseline{hash: e.dataHash, plainHash: e.plainHash, unorderedHash: e.unorderedHash, size: e.size(),
		nilCollections: w.codec.NilCollections(w.value)}
}

// normalize gives the state the form in which a load would return it. Call it between two steps, and only if no continuation is
// pending, because that may hold a pointer into the state.
//
// A journal is normalized only when it takes a snapshot, because a load then replays the later events in the same way.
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

// separateReferences is the part of normalize that need not wait for the continuations of other messages.
func (w *workingCopy) separateReferences() {
	w.needsNormalizing = false
	w.storedUnknownFields = w.codec.UnaliasState(w.value, w.storedUnknownFields, w.borrowed, w.maps.OpenValues()...)
	w.maps.Close(w.borrowed.SharesMemoryWith)
	for _, value := range w.maps.OpenValues() {
		w.borrowed.CopyTheRest(value)
	}
}

// isInState reports whether value, which is a pointer, shares memory with the state.
func (w *workingCopy) isInState(value any) bool {
	var all codec.Borrowed
	all.Add(nil, w.value, w.maps.OpenValues(), nil)
	return all.SharesMemoryWith(value)
}
