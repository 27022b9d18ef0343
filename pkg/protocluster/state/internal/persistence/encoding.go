package persistence

import (
	"bytes"
	"crypto/sha256"

	"github.com/protocluster/workshop/pkg/protocluster/state/internal/codec"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/mapfield"
)

// An encoding is the state as JSON, with the hashes that reveal a change. A handler doesn't say what it has changed, so the working copy
// encodes the state after a step, and compares the hash with that of its baseline.
//
// The entries of a state.Map are not encoded each time. The JSON has a marker in their place, and package mapfield reports which of them
// have changed. A journal's encoding is always zero, because its changes are its events.
type encoding struct {
	data []byte              // the JSON
	maps mapfield.Difference // the changes to each state.Map since the baseline

	dataHash [32]byte // the hash of data
	hash     [32]byte // the hash of data and maps, which decides whether there is anything to save; dataHash if no map has changed

	// These two are for the more lenient comparisons at the end of this file.
	unorderedHash uint64   // a hash of data that ignores the order of the bytes
	plainHash     [32]byte // like dataHash, but without the empty maps that protobuf or omitempty leaves out
}

// size returns the approximate length of the whole state's JSON.
func (e encoding) size() int { return len(e.data) + e.maps.Size() }

// A baseline describes the state as it was loaded, or as the last accepted step has left it. Its hashes are those of that encoding.
type baseline struct {
	hash           [32]byte
	plainHash      [32]byte
	unorderedHash  uint64
	size           int
	nilCollections codec.NilCollections // the maps and slices that were nil
}

// setBaseline makes the present state, whose encoding is current, the baseline.
func (w *workingCopy) setBaseline(current encoding) {
	w.baseline = baseline{
		hash:           current.dataHash, // from now on, the maps count as unchanged
		plainHash:      current.plainHash,
		unorderedHash:  current.unorderedHash,
		size:           current.size(),
		nilCollections: w.codec.NilCollections(w.value),
	}
}

// encode encodes the state. It fails if the state has changed in a way that would not be stored. For a journal, that is any change that
// no event has made.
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

	// Even if the JSON is unchanged, two references may now share memory. The check of a state with protobuf messages can rule that out as
	// a side effect. While a continuation is pending, normalizing is needed anyway, to follow the memory that the continuation holds.
	sharesNothing, err := w.codec.CheckProtobufFields(w.value)
	if err != nil {
		return encoding{}, err
	}
	if !sharesNothing || !w.borrowed.IsZero() {
		w.needsNormalizing = true
	}

	current, err := w.encodingOf(data, maps)
	if err == nil && !w.differsFromBaseline(current) { // the handler may still have changed a field that JSON leaves out
		err = w.codec.VerifyUnchanged(w.value, current.data)
	}
	return current, err
}

// encodingOf returns the state's encoding. The argument plain is the result of EncodeWithMarkers, which may lack some empty maps.
func (w *workingCopy) encodingOf(plain []byte, maps mapfield.Difference) (encoding, error) {
	data, err := w.codec.WithEmptyMaps(w.value, plain)
	if err != nil {
		return encoding{}, err
	}

	dataHash := w.hash(data)
	current := encoding{
		data:          data,
		maps:          maps,
		dataHash:      dataHash,
		hash:          maps.Extend(dataHash),
		unorderedHash: w.codec.UnorderedHash(data),
		plainHash:     dataHash,
	}
	if !bytes.Equal(data, plain) {
		current.plainHash = w.hash(plain)
	}
	return current, nil
}

// hash returns the hash of data, the state's JSON, together with the stored fields that the state's type lacks. Each such field belongs to
// a struct in the state. A handler that replaces the struct with one that looks equal drops the field, and that is a change.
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
	sameBytes := current.unorderedHash == w.baseline.unorderedHash && current.maps.Empty()
	if w.differsFromBaseline(current) && sameBytes && w.codec.EncodingVaries(w.value) {
		current.dataHash = w.baseline.hash
		current.hash = w.baseline.hash
		current.plainHash = w.baseline.plainHash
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
	return err != nil || w.hash(data) != w.baseline.plainHash || w.maps.ChangesData(current.maps)
}
