package persistence

import (
	"context"
	"errors"

	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/subscriber"
)

// This file lets a save succeed although the identity's record has been pruned. The record is the identity's own row in the store, which
// holds its state, its version, and the fencing token of its latest activation.
//
// Package prune deletes a record that has had neither a state nor events for a day, even if its grain is still active. The store then
// rejects that grain's next save as stale, just as if another activation had taken over. Instead of failing the call, the saver puts the
// empty record back, and sends the save again.

// writeOrRestorePruned makes one attempt to store tx. If the record turns out to have been pruned, it puts the record back and
// resends tx.
func (sv *saver) writeOrRestorePruned(ctx context.Context, tx transaction) error {
	err := sv.saveOrErase(ctx, tx)

	// Claimed makes the store reject a change whose record is gone. Only a kind that allows pruning sets it.
	mayBePruned := tx.change.Claimed && errors.Is(err, driver.ErrStale)
	if !mayBePruned {
		return err
	}

	if err := sv.restorePruned(ctx, err); err != nil {
		return err
	}
	return sv.saveOrErase(ctx, tx)
}

func (sv *saver) saveOrErase(ctx context.Context, tx transaction) error {
	if tx.erase {
		return sv.client.Store.Erase(ctx, tx.change)
	}
	return sv.client.Store.Save(ctx, tx.change)
}

// restorePruned puts back the activation's empty record, after the store has rejected a save with staleErr. If the rejection has another
// cause than pruning, it returns staleErr.
//
// The record gets its old version back, and doesn't start again from zero. Versions would otherwise occur twice, and a delayed attempt at
// an old save could find the version that it builds on, and be applied again.
func (sv *saver) restorePruned(ctx context.Context, staleErr error) error {
	if !sv.record.empty() { // only an empty record is pruned
		return staleErr
	}

	// Store the fencing token again, by loading the record. A deleted record has no token, so only the member's lease shows that no other
	// activation has run. The lease is checked before the load, so that a replaced activation doesn't store its token. It is checked again
	// afterward, and from then on the token fences as usual.
	if !sv.holdsLease() {
		return staleErr
	}
	stored, err := sv.client.Store.Load(ctx, sv.client.ID(), sv.token)
	if err != nil {
		return err
	}

	// A record that has a version was written by another activation, unless its Writer shows an earlier attempt to put it back.
	changedByAnother := stored.Version > 0 && stored.Writer != sv.record.writer
	if changedByAnother || !sv.holdsLease() {
		return staleErr
	}

	var emptyState driver.Value
	if sv.record.erased {
		emptyState.Type = subscriber.ErasedType // the mark of an erased grain
	}

	// A record has two versions: the one at which its state was last written, and its own. The first save restores the state's version by
	// writing the empty state. The second restores the record's version, and sets Keep to leave the state alone.
	for _, version := range []uint64{sv.record.stateVersion, sv.version} {
		if version <= stored.Version { // the record has reached it already
			continue
		}
		err := sv.client.Store.Save(ctx, &driver.Change{
			ID: sv.client.ID(), Token: sv.token, Claimed: true, Writer: sv.record.writer,
			From: stored.Version, Version: version,
			State: emptyState, Keep: version != sv.record.stateVersion,
			Indexes: sv.index.ForSave(nil),
		})
		if err != nil {
			return err
		}
		stored.Version = version
	}
	return nil
}

// holdsLease reports whether the member's lease lets this activation run now. Any goroutine may call it.
func (sv *saver) holdsLease() bool {
	return sv.actorCtx.System().Internal(hooks.Key{}).Admitted(sv.actorCtx)
}

// A recordSummary is what the saver remembers about the stored record. It tells whether the record is empty, and is enough to put an empty
// record back.
type recordSummary struct {
	hasState, hasEvents bool

	erased       bool   // the record has been empty since an erasure
	stateVersion uint64 // the version at which the state was last written; see driver.Record.Taken
	writer       uint64 // the random number that identifies the last write; see driver.Record.Writer
}

func (r *recordSummary) empty() bool { return !r.hasState && !r.hasEvents }

// isErasedAfter reports whether the grain is erased once change is stored. An erased grain stays so until it stores a state or an event.
func (r *recordSummary) isErasedAfter(change *driver.Change, isErasure bool) bool {
	return (isErasure || r.erased) && change.State.JSON == nil && len(change.Events) == 0
}

// update records that change has been stored.
func (r *recordSummary) update(change *driver.Change, isErasure bool) {
	r.erased = r.isErasedAfter(change, isErasure)
	keepsEarlierEvents := r.hasEvents && !isErasure
	r.hasEvents = keepsEarlierEvents || len(change.Events) > 0
	r.writer = change.Writer
	if !change.Keep { // the change has replaced the state
		r.hasState = change.State.JSON != nil
		r.stateVersion = change.Version
	}
}
