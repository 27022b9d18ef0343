package state

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
)

// history is an activation's view of its journal.
type history struct {
	replica     any    // *T that only events are applied to, for detecting other changes
	taken       uint64 // version of the most recent snapshot, or attempt at one
	snapshotDue bool   // the stored snapshot is out of date
	gaps        bool   // some version since the stored snapshot has no event
	count       uint64 // number of stored events
	counted     bool   // count is known
}

// A version without an event is not necessarily a lost event, because a change that only
// sets a reminder also takes a version. To tell the two apart, a journal stamps
// Change.Writer. The stamp asserts that every version since the snapshot has an event, and
// records how many versions have none in total:
//
//	bits 36-62: hash of the version
//	bits 24-35: number of versions without an event, or unknownGaps
//	bits  0-23: random
//
// Writer is the right place because every save overwrites it. A member running an earlier
// release removes the stamp when it saves, and so does an administrator who increments the
// version. Neither can leave a false assertion behind.
const unknownGaps = 1<<12 - 1

// unknownCount is an event count that no journal has.
const unknownCount = math.MaxUint64

func stamp(version, count uint64) uint64 {
	gaps := uint64(unknownGaps)
	if count != unknownCount {
		gaps = min(version-count, unknownGaps)
	}
	return versionHash(version)<<36 | gaps<<24 | rand.Uint64N(1<<24)
}

// versionHash returns a nonzero 27-bit hash, so that small numbers are never stamps.
func versionHash(version uint64) uint64 { return max(1, version*0x9e3779b97f4a7c15>>37) }

func (h *history) stamp(version uint64) uint64 {
	if !h.counted {
		return stamp(version, unknownCount)
	}
	return stamp(version, h.count)
}

// readStamp reports whether r is stamped, and returns its event count or unknownCount.
func readStamp(r Record) (count uint64, stamped bool) {
	if r.Writer>>36 != versionHash(r.Version) {
		return unknownCount, false
	}
	if gaps := r.Writer >> 24 & unknownGaps; gaps != unknownGaps {
		return r.Version - gaps, true
	}
	return unknownCount, true
}

// restoreJournal derives the state from the snapshot in r and the events that follow it. If
// the state type has changed, it prefers to replay all events.
func (a *activation) restoreJournal(ctx context.Context, r Record) error {
	count, stamped := readStamp(r)
	if current, unreadable := a.isCurrent(r.State); !current {
		err := a.rebuild(ctx, r.Version, count)
		if !errors.Is(err, errUnreadable) {
			return err
		}
		if unreadable != nil {
			return fmt.Errorf("%w; the snapshot cannot be used either: %w", err, unreadable)
		}
	}
	value, replica, n, err := a.replay(ctx, r.State, r.Taken, r.Version)
	if err != nil {
		return err
	}
	h := history{replica: replica, taken: r.Taken, gaps: r.Taken+n < r.Version, count: count, counted: count != unknownCount}
	if r.Taken == 0 && r.State.JSON == nil {
		h.count, h.counted = n, true
	}
	if h.gaps && stamped {
		return fmt.Errorf("%w: gap in the journal: found %d of the %d events from version %d to %d",
			errUnreadable, n, r.Version-r.Taken, r.Taken+1, r.Version)
	}
	if h.gaps {
		a.client.warnOnce("state: journal has versions without events; this is harmless if an earlier release saved only reminders"+
			" in those versions, but otherwise events are missing", "identity", a.client.id.String())
	}
	a.value, a.history = value, h
	return nil
}

// alignReplica lets an actor start even if Apply is not deterministic, by replacing the replica
// with a copy of the replayed state.
func (a *activation) alignReplica() {
	err := a.checkReplica()
	if err == nil {
		return
	}
	a.client.warnOnce("state: Journal.Apply is not deterministic, so raising events may fail", "error", err)
	if snapshot, err := a.codec.value(a.value); err == nil {
		if replica, err := a.codec.read(snapshot); err == nil {
			a.history.replica = replica
		}
	}
}

// isCurrent reports whether this program would write snapshot exactly as it is stored. It
// returns an error if the snapshot cannot be decoded.
func (a *activation) isCurrent(snapshot Value) (bool, error) {
	if snapshot.JSON == nil {
		return true, nil
	}
	value, err := a.codec.read(snapshot)
	if err != nil {
		return false, err
	}
	now, err := a.codec.value(value)
	return err == nil && now.Type == snapshot.Type && bytes.Equal(now.JSON, snapshot.JSON), nil
}

// rebuild derives the state from events alone. It fails unless it can verify that they are
// complete, either from count or because every version has an event.
func (a *activation) rebuild(ctx context.Context, version, count uint64) error {
	value, replica, n, err := a.replay(ctx, Value{}, 0, version)
	if err != nil {
		return err
	}
	if n != version && n != count {
		return fmt.Errorf("%w: gap in the journal: found %d events for %d versions", errUnreadable, n, version)
	}
	a.value, a.history = value, history{replica: replica, snapshotDue: true, count: n, counted: true}
	return nil
}

// pageSize is the number of events read per store call.
const pageSize = 1000

// replay applies the events with versions in (after, last] to two copies of snapshot. It
// returns both copies and the number of events.
func (a *activation) replay(ctx context.Context, snapshot Value, after, last uint64) (value, replica any, n uint64, err error) {
	if value, err = a.codec.read(snapshot); err == nil {
		replica, err = a.codec.read(snapshot)
	}
	if err != nil {
		return nil, nil, 0, fmt.Errorf("%w: %w", errUnreadable, err)
	}
	for more := true; more && after < last; {
		var events []Event
		if err := a.client.call(ctx, func(ctx context.Context) (err error) {
			events, err = a.store.Journal(ctx, a.client.id, after, pageSize)
			return err
		}); err != nil {
			return nil, nil, 0, err
		}
		for _, e := range events {
			if after = e.Version; after > last {
				break // written by another activation
			}
			if err := cmp.Or(a.journal.replay(value, e.Value), a.journal.replay(replica, e.Value)); err != nil {
				return nil, nil, 0, fmt.Errorf("%w: event %d: %w", errUnreadable, e.Version, err)
			}
			n++
		}
		more = len(events) == pageSize
	}
	return value, replica, n, nil
}
