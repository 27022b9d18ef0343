package journal

import (
	"reflect"
	"slices"

	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/codec"
)

// This file keeps the cost of an event independent of the size of the state. Copying a large state for a possible rollback would
// take too long, so such a state is rebuilt in memory if a rollback does happen. Its snapshots also become rarer as it grows.

// defaultEvery is the least number of versions between the snapshots of a large state, unless the journal sets the interval.
const defaultEvery = 100

// eventOverhead is what reading an event costs apart from its data, expressed in bytes of a snapshot.
const eventOverhead = 64

// A replayLog is an activation's latest snapshot, and the later events that can no longer be undone. Only the actor uses it.
type replayLog struct {
	snapshotSize   int  // zero if there is no snapshot
	snapshotFailed bool // the latest attempt at a snapshot has failed, so the size is unknown

	// These are set only if the state is large.
	snapshot   driver.Value
	events     []driver.Value
	replayCost int  // of events, in bytes
	lossy      bool // the snapshot would not load as the state that it was taken of
}

// newReplayLog returns a replayLog that begins with snapshot, which may be empty.
func newReplayLog(snapshot driver.Value) replayLog {
	t := replayLog{snapshotSize: len(snapshot.JSON)}
	if t.isLarge() {
		t.snapshot = snapshot
	}
	return t
}

func (t *replayLog) isLarge() bool { return t.snapshotSize > codec.SmallState }

func (t *replayLog) add(event driver.Value) {
	if t.isLarge() {
		t.events = append(t.events, event)
		t.replayCost += eventOverhead + len(event.JSON)
	}
}

// Extend records the outcome of a step that can no longer be undone: its events, and then its snapshot or the failure to take one.
// The snapshot is nil if the step has none, and empty after an erasure.
func (h *History) Extend(events []driver.Value, snapshot *driver.Value, snapshotErr error) {
	switch {
	case snapshotErr != nil:
		h.replayLog = replayLog{snapshotFailed: true}
	case snapshot != nil:
		h.replayLog = newReplayLog(*snapshot)
		h.replayLog.lossy = h.replayLog.isLarge() && !h.journal.stateCodec.LoadsIntact(h.replica)
	default:
		for _, e := range events {
			h.replayLog.add(e)
		}
	}
}

// SnapshotSize returns the size of the latest snapshot in bytes, or zero if there is none.
func (h *History) SnapshotSize() int { return h.replayLog.snapshotSize }

// snapshotsEarly reports whether a save takes a snapshot before the interval has passed, which is the default for a small state. The save
// rewrites the identity's row anyway, and then neither a query nor an activation has to read events. Such a snapshot must lose nothing
// that a replay would restore.
func (h *History) snapshotsEarly() bool {
	isSmall := !h.replayLog.isLarge() && !h.replayLog.snapshotFailed
	c := h.journal.stateCodec
	return h.journal.snapshotEvery == 0 && isSmall && c.IsPlainData() && c.LoadsIntact(h.replica)
}

// intervalPassed reports whether it is time for a snapshot, the given number of versions after the previous one. By default, a
// large state waits until replaying its events costs about as much as loading its snapshot.
func (h *History) intervalPassed(versions uint64) bool {
	if every := h.journal.snapshotEvery; every != 0 {
		return versions >= every
	}
	return versions >= defaultEvery && h.replayLog.replayCost >= len(h.replayLog.snapshot.JSON)
}

// SnapshotEndsBatch reports whether the latest snapshot should be saved before the next step runs. A snapshot stays due until it is
// saved, so each further step of a batch would take another.
func (h *History) SnapshotEndsBatch() bool {
	every := h.journal.snapshotEvery
	snapshotsAreRare := every == 0 || every >= defaultEvery // otherwise the batches would be too short
	return h.replayLog.isLarge() && snapshotsAreRare
}

// CanRewind reports whether Rewind can undo events, so that the state need not be copied before them. The result changes only in Extend.
func (h *History) CanRewind() bool {
	return h.replayLog.isLarge() && !h.replayLog.lossy && !h.journal.stateCodec.HasUnstoredFields()
}

// Rewind sets the state value and the replica to the end of the replay log, or to zero if erased is set, and applies events to them.
// Pointers into the state, other than value itself, then refer to the discarded state.
func (h *History) Rewind(value any, erased bool, events []driver.Value) error {
	from := h.replayLog
	if erased {
		from = replayLog{}
	}

	rebuilt, err := h.readSnapshot(from.snapshot)
	if err != nil {
		return err
	}
	for _, e := range slices.Concat(from.events, events) {
		if err := h.journal.applyToBoth(rebuilt, e); err != nil {
			return err
		}
	}

	reflect.ValueOf(value).Elem().Set(reflect.ValueOf(rebuilt.value).Elem())
	h.replica = rebuilt.replica
	return nil
}
