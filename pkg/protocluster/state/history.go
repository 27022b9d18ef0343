package state

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
)

// A history rebuilds an activation's state from its journal, checks that only events change the
// state, and decides when to take a snapshot.
type history struct {
	journal *journal // nil unless the kind stores events
	client  *storeClient

	replica any // *T that only events are applied to, for detecting other changes
	tally       // as of the last save
}

// A tally describes the stored part of a history.
type tally struct {
	taken       uint64 // version of the most recent snapshot, or attempt at one
	count       uint64 // number of stored events
	counted     bool   // count is known
	snapshotDue bool   // the stored snapshot is out of date
	gaps        uint64 // versions since the stored snapshot that have no event
	blank       bool   // there is neither a snapshot nor an event
}

// withoutSnapshot returns the tally of count events that have no usable snapshot.
func withoutSnapshot(count uint64) tally {
	return tally{count: count, counted: true, snapshotDue: true}
}

// restore derives the state from the snapshot in r and the events that follow it. If
// the state type has changed, it prefers to replay all events.
func (h *history) restore(ctx context.Context, r Record) (any, error) {
	count, gaps, stamped := readStamp(r)
	if current, unreadable := h.journal.state.IsCurrent(r.State.Type, r.State.JSON); !current {
		value, err := h.rebuild(ctx, r.Version, count)
		h.gaps = gaps
		if !errors.Is(err, errUnreadable) {
			return value, err
		}
		if unreadable != nil {
			return nil, fmt.Errorf("%w; the snapshot cannot be used either: %w", err, unreadable)
		}
	}
	value, replica, n, err := h.replay(ctx, r.State, r.Taken, r.Version)
	if err != nil {
		return nil, err
	}
	h.replica, h.taken, h.gaps = replica, r.Taken, r.Version-r.Taken-n
	h.count, h.counted = count, count != unknownCount && h.gaps == gaps
	h.blank = r.State.JSON == nil && n == 0
	if r.Taken == 0 && r.State.JSON == nil {
		h.count, h.counted = n, true
	}
	if h.gaps > gaps && stamped {
		return nil, fmt.Errorf("%w: gap in the journal: found %d of the %d events from version %d to %d",
			errUnreadable, n, r.Version-r.Taken-gaps, r.Taken+1, r.Version)
	}
	if h.gaps != gaps {
		h.snapshotDue = true
		h.client.warnOnce("state: journal has versions without events; this is harmless if an earlier release saved only reminders"+
			" in those versions, but otherwise events are missing", "identity", h.client.id.String())
	}
	return value, nil
}

// alignReplica lets an actor start even if Apply is not deterministic, by replacing the replica
// with a copy of the replayed state.
func (h *history) alignReplica(value any) {
	err := h.checkReplica(value)
	if err == nil {
		return
	}
	h.client.warnOnce("state: Journal.Apply is not deterministic, so raising events may fail", "error", err)
	if snapshot, err := asValue(h.journal.state.Value(value)); err == nil {
		if replica, err := h.journal.state.Read(snapshot.Type, snapshot.JSON); err == nil {
			h.replica = replica
		}
	}
}

// rebuild derives the state from events alone. It fails unless it can verify that they are
// complete, either from count or because every version has an event.
func (h *history) rebuild(ctx context.Context, version, count uint64) (any, error) {
	value, replica, n, err := h.replay(ctx, Value{}, 0, version)
	if err != nil {
		return nil, err
	}
	if n != version && n != count {
		err := fmt.Errorf("%w: gap in the journal: found %d events for %d versions", errUnreadable, n, version)
		if count == unknownCount {
			err = fmt.Errorf("%w, and it is unknown how many there should be; set Journal.State.Lift to upgrade the snapshot instead", err)
		}
		return nil, err
	}
	h.replica, h.tally = replica, withoutSnapshot(n)
	return value, nil
}

// pageSize is the number of events read per store call.
const pageSize = 1000

// replay applies the events with versions in (after, last] to two copies of snapshot. It
// returns both copies and the number of events.
func (h *history) replay(ctx context.Context, snapshot Value, after, last uint64) (value, replica any, n uint64, err error) {
	if value, err = h.journal.state.Read(snapshot.Type, snapshot.JSON); err == nil {
		replica, err = h.journal.state.Read(snapshot.Type, snapshot.JSON)
	}
	if err != nil {
		return nil, nil, 0, fmt.Errorf("%w: %w", errUnreadable, err)
	}
	for more := true; more && after < last; {
		var events []Event
		if err := h.client.call(ctx, func(ctx context.Context) (err error) {
			events, err = h.client.store.Journal(ctx, h.client.id, after, pageSize)
			return err
		}); err != nil {
			return nil, nil, 0, err
		}
		for _, e := range events {
			if after = e.Version; after > last {
				break // written by another activation
			}
			if err := cmp.Or(h.journal.replay(value, e.Value), h.journal.replay(replica, e.Value)); err != nil {
				return nil, nil, 0, fmt.Errorf("%w: event %d: %w", errUnreadable, e.Version, err)
			}
			n++
		}
		more = len(events) == pageSize
	}
	return value, replica, n, nil
}

// checkReplica returns an error if value differs from the result of replaying the events.
func (h *history) checkReplica(value any) error {
	field, differs := h.journal.state.Compare(value, h.replica)
	if !differs {
		return nil
	}
	// A journal's state need not be storable, so the difference may be in a part that JSON
	// omits, such as a monotonic clock reading.
	got, err := h.journal.state.Encode(value)
	want, wantErr := h.journal.state.Encode(h.replica)
	if err == nil && wantErr == nil && bytes.Equal(got, want) {
		return nil
	}
	return fmt.Errorf("%.200s does not match the events; change a journal's state only with state.Raise or state.Erase,"+
		" and keep Apply deterministic", field)
}

// due reports whether a change that leads to version should include a snapshot.
func (t tally) due(version, every uint64) bool {
	return t.gaps >= maxGaps/2 || t.snapshotDue || version >= t.taken+every
}

// snapshot adds a snapshot of value to c if the save of c may need one. The version is an estimate
// of the one that the save will lead to.
func (h *history) snapshot(c *changes, value any, version uint64) error {
	if c.erase && len(c.events) == 0 {
		c.hasState = true // which deletes the old snapshot
		return nil
	}
	if !c.erase && !h.due(version, h.journal.every) {
		return nil
	}
	snapshot, err := asValue(h.journal.state.Value(value))
	if err == nil {
		c.state, c.hasState = snapshot, true
		return nil
	}
	c.noSnapshot = err
	if c.erase { // without a snapshot, the next activation would skip the new events
		return err
	}
	return nil
}

// prepare removes the snapshot from c unless one is due, and stamps c with the event count. It
// returns the tally that applies once c, which holds the changes from, is saved.
func (h *history) prepare(c *Change, from *changes) tally {
	t := h.tally
	if from.erase {
		t = withoutSnapshot(0)
	}
	t.count += uint64(len(c.Events))
	nothingStored := t.blank || from.erase
	t.blank = nothingStored && len(c.Events) == 0
	if t.blank {
		c.State = Value{} // a snapshot would make the identity exist
	}
	due := t.due(c.Version, h.journal.every)
	if len(c.Events) == 0 {
		t.gaps++
	}
	switch {
	case !due:
		c.Keep, c.State = true, Value{}
	case from.hasState:
		t.taken, t.snapshotDue, t.gaps = c.Version, false, 0
	case from.noSnapshot != nil:
		t.taken, t.snapshotDue = c.Version, false
		h.client.warnOnce("state: skipped a snapshot that cannot be stored; activations will replay more events", "error", from.noSnapshot)
	}
	if t.gaps <= maxGaps {
		c.Writer = t.stamp(c.Version)
	}
	return t
}
