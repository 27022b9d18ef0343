// Package format reads the stored state of an identity without activating it, whether its kind stores the state itself or
// events. Queries, the building of indexes and the dashboard use it. It also compares a kind's types with those of an
// earlier release, for testkit.CheckSchema. Package codec does the encoding, and package journal the replay.
package format

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/logs"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/codec"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/journal"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/storeclient"
)

// A Format is a state.Type or a state.Journal, without its type parameters. It never changes.
type Format struct {
	codec   *codec.Codec
	journal *journal.Journal // nil unless the kind stores events
}

// New returns the format of a state with the given codec. The journal is nil unless the kind stores events.
func New(state *codec.Codec, j *journal.Journal) Format { return Format{state, j} }

// Codec returns the codec of the state.
func (f Format) Codec() *codec.Codec { return f.codec }

// Journal returns nil unless the kind stores events.
func (f Format) Journal() *journal.Journal { return f.journal }

// Equals reports whether f and other read the same data, as far as that can be known without calling them.
func (f Format) Equals(other Format) bool {
	switch {
	case !f.codec.ReadsLike(other.codec):
		return false
	case f.journal == nil, other.journal == nil:
		return f.journal == other.journal
	}
	return f.journal.Events().ReadsLike(other.journal.Events())
}

// Read returns the state of id at the version of r. If the events of that version have been erased meanwhile, it
// replaces r with the current record.
func (f Format) Read(ctx context.Context, store driver.Store, id cluster.Identity, r *driver.Record) (value any, err error) {
	defer func() {
		if v := recover(); v != nil { // in Lift or Apply
			logs.Panic(storeclient.Logger(ctx), "state: reading a stored state panicked", v, "identity", id.String())
			err = fmt.Errorf("%w: panic: %v", wire.ErrUnreadable, v)
		}
		if err != nil {
			err = fmt.Errorf("read %q: %w", id, err)
		}
	}()

	for f.journal != nil { // repeats after an erasure
		var complete bool
		value, complete, err = f.journal.Read(ctx, store, id, *r)
		if complete {
			return value, err
		}
		now, loadErr := store.Load(ctx, id, actor.Token{})
		erased := now.Taken != r.Taken || now.Version < r.Version // erasing replaces the snapshot
		if loadErr != nil || !erased {
			return value, cmp.Or(loadErr, err)
		}
		*r = now
	}

	if value, _, err = f.codec.ReadRecord(*r); err != nil {
		return nil, fmt.Errorf("%w: %w", wire.ErrUnreadable, err)
	}
	return value, nil
}

// CheckNoEvents returns an error if f would ignore events that follow the state in r.
func (f Format) CheckNoEvents(ctx context.Context, store driver.Store, id cluster.Identity, r driver.Record) error {
	if f.journal != nil || r.Version == r.Taken {
		return nil
	}
	events, err := store.Journal(ctx, id, r.Taken, 1)
	if len(events) > 0 {
		return fmt.Errorf("%q has events; pass the kind's state.Journal as the format", id)
	}
	return err
}

// DecodeState lets package testkit describe a stored state.
func (f Format) DecodeState(stored driver.Value) (any, error) {
	value, _, err := f.codec.ReadState(stored.Type, stored.JSON)
	return value, err
}

// DecodeEvent lets package testkit describe a stored event. The kind must have a journal.
func (f Format) DecodeEvent(stored driver.Value) (any, error) {
	return f.journal.Events().Read(stored.Type, stored.JSON)
}

// ReplayTwice is [recorder.Journal.ReplayTwice]. The kind must have a journal.
func (f Format) ReplayTwice(events []driver.Value, between func()) (event driver.Value, field string) {
	return f.journal.ReplayTwice(events, between)
}

// A kindRecord describes what a kind stores: either a state, or events and a snapshot.
type kindRecord struct {
	State    *codec.Record `json:"state,omitzero"`
	Events   *codec.Record `json:"events,omitzero"`
	Snapshot *codec.Record `json:"snapshot,omitzero"`
}

// EvolveSchema lets package testkit compare the kind's types with their record, which is nil for a new kind. It returns
// the new record, the changes that old members or old rows can't survive, and advice on the other changes.
func (f Format) EvolveSchema(recorded []byte) (record []byte, breaking, cautions []string, err error) {
	var old, next kindRecord
	if recorded != nil {
		if err := json.Unmarshal(recorded, &old); err != nil {
			return nil, nil, nil, err
		}
		if (old.State == nil) == (old.Events == nil) {
			return nil, nil, nil, errors.New("it must have either a state or events")
		}
	}

	evolve := func(name string, old *codec.Record, evolveType func(*codec.Record) (*codec.Record, codec.Findings)) *codec.Record {
		if old != nil && old.Shape == nil {
			err = errors.New("a shape is missing")
			return nil
		}
		next, found := evolveType(old)
		for _, text := range found.Breaking {
			breaking = append(breaking, name+": "+text)
		}
		for _, text := range found.Cautions {
			cautions = append(cautions, name+": "+text)
		}
		return next
	}

	switch {
	case recorded != nil && (old.Events == nil) != (f.journal == nil):
		breaking = []string{"it changed between a state.Type and a state.Journal, and a member with the Type can't read events. " +
			"Undo that, and give the new form a kind of its own"}
	case f.journal == nil:
		next.State = evolve("state "+f.codec.Name(), old.State, f.codec.EvolveState)
	default:
		next.Events = evolve("event "+f.journal.Events().Name(), old.Events, f.journal.Events().EvolveEvents)
		next.Snapshot = evolve("state "+f.codec.Name(), old.Snapshot, f.codec.EvolveSnapshot)
	}

	if err == nil {
		record, err = json.Marshal(next)
	}
	return record, breaking, cautions, err
}
