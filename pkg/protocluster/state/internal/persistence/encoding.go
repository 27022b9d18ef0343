package persistence

import (
	"bytes"
	"crypto/sha256"

	"github.com/protocluster/workshop/pkg/protocluster/state/internal/codec"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/mapfield"
)

// An encoding is the state as JSON, with the hashes that reveal a change. A handler doesn't say what it has changed, so the working copy
// encodes the state after a step, and compares the hash with that of its baseline, which is the state before the step.
//
// The entries of a state.Map are not encoded each time. The JSON has a marker in their place, and package mapfield reports which of them
// have changed. A journal's encoding is always zero, because its changes are its events.
type encoding struct {
	data []byte              // the JSON
	maps mapfield.Difference // the changes to each state.Map since the baseline

	dataHash [32]byte // the hash of data
	hash     [32]byte // the hash of data and maps, which decides whether there is anything to save; dataHash if no map has changed

	// These two are for the more lenient comparisons at the end of this file.
	unorderedHash        uint64   // a hash of data that ignores the order of the bytes
	hashWithoutEmptyMaps [32]byte // the hash of data without the empty maps that protobuf or omitempty would leave out
}

// size returns the approximate length of the whole state's JSON.
func (e encoding) size() int { return len(e.data) + e.maps.Size() }

// A baseline describes the state as it was loaded, or as the last step whose changes were kept has left it. Its hashes and its size are
// those of that state's encoding.
type baseline struct {
	hash                 [32]byte
	hashWithoutEmptyMaps [32]byte
	unorderedHash        uint64
	size                 int
	nilCollections       codec.NilCollections // the maps and slices that were nil
}

// setBaseline makes the present state, whose encoding is current, the baseline.
func (w *workingCopy) setBaseline(current encoding) {
	w.baseline = baseline{
		hash:                 current.dataHash, // not current.hash, because from now on each state.Map counts as unchanged
		hashWithoutEmptyMaps: current.hashWithoutEmptyMaps,
		unorderedHash:        current.unorderedHash,
		size:                 current.size(),
		nilCollections:       w.codec.NilCollections(w.value),
	}
}

// encode encodes the state. It fails if the state has changed in a way that would not be stored. It also notes whether the state needs
// normalizing, which separates references that share memory, as a reload would (normalize.go).
func (w *workingCopy) encode() (encoding, error) {
	if w.history != nil { // the kind is a journal, so only check that the state has no change that an event has not made
		return encoding{}, w.history.CheckReplica(w.value)
	}

	plain, err := w.codec.EncodeWithMarkers(w.value)
	if err != nil {
		return encoding{}, err
	}
	maps, err := w.maps.Compare()
	if err != nil {
		return encoding{}, err
	}

	// Fail if a protobuf message in the state has unknown fields, which the JSON would lack. This check walks a state that has such
	// messages, and so can also rule out that two references share memory.
	sharesNothing, err := w.codec.CheckProtobufFields(w.value)
	if err != nil {
		return encoding{}, err
	}

	// References may have come to share memory even if the JSON is unchanged, so normalize unless that has been ruled out.
	if !sharesNothing {
		w.needsNormalizing = true
	}

	current, err := w.encodingOf(plain, maps)
	if err == nil && !w.differsFromBaseline(current) { // the handler may still have changed a field that JSON leaves out
		err = w.codec.VerifyUnchanged(w.value, current.data)
	}
	return current, err
}

// encodingOf returns the state's encoding. The argument plain is the plain JSON, as EncodeWithMarkers returns it.
func (w *workingCopy) encodingOf(plain []byte, maps mapfield.Difference) (encoding, error) {
	data, err := w.codec.WithEmptyMaps(w.value, plain)
	if err != nil {
		return encoding{}, err
	}

	dataHash := w.hash(data)
	current := encoding{
		data:                 data,
		maps:                 maps,
		dataHash:             dataHash,
		hash:                 maps.Extend(dataHash),
		unorderedHash:        w.codec.UnorderedHash(data),
		hashWithoutEmptyMaps: dataHash,
	}
	if !bytes.Equal(data, plain) {
		current.hashWithoutEmptyMaps = w.hash(plain)
	}
	return current, nil
}

// hash returns the hash of data, the state's JSON, together with the unknown fields: those that a newer release has stored, and that the
// state's type lacks. Each belongs to a struct in the state. A handler that replaces the struct with one that looks equal drops the field,
// and that is a change.
func (w *workingCopy) hash(data []byte) [32]byte {
	return sha256.Sum256(w.codec.Merge(w.value, data, w.unknownFields()))
}

func (w *workingCopy) differsFromBaseline(current encoding) bool {
	return current.hash != w.baseline.hash
}

// hasUnsavedChanges reports whether anything has changed since the baseline.
func (w *workingCopy) hasUnsavedChanges() bool {
	current, err := w.encode()
	stateChanged := err == nil && w.differsFromBaseline(current)
	return stateChanged || !w.pending.empty()
}

// The next two methods are for steps that must change nothing, such as reads. Such a step fails if the state differs, so two harmless
// differences must not count.

// ignoreByteOrder returns current with the baseline's hashes if the two seem to differ only in the order of their bytes, as when a
// MarshalJSON method ranges over a map. Swapping two values in such a state looks the same, so use it only where no change is allowed. A
// change that it hides is saved with a later step.
func (w *workingCopy) ignoreByteOrder(current encoding) encoding {
	if !w.differsFromBaseline(current) {
		return current
	}

	sameBytes := current.unorderedHash == w.baseline.unorderedHash && current.maps.Empty()
	if sameBytes && w.codec.EncodingVaries(w.value) { // encoding this very state several times gives different results too
		current.dataHash = w.baseline.hash
		current.hash = w.baseline.hash
		current.hashWithoutEmptyMaps = w.baseline.hashWithoutEmptyMaps
	}
	return current
}

// changedBeyondAllocation is like differsFromBaseline, but ignores a nil map or slice that the handler has replaced with an empty one.
func (w *workingCopy) changedBeyondAllocation(current encoding) bool {
	if !w.differsFromBaseline(current) {
		return false
	}

	// Encode the state again, as if those maps and slices were still nil.
	data, err := w.codec.EncodeWithNils(w.value, w.baseline.nilCollections)
	if err != nil || w.hash(data) != w.baseline.hashWithoutEmptyMaps {
		return true
	}
	return w.maps.ChangesData(current.maps) // the same question for the entries of each state.Map
}
