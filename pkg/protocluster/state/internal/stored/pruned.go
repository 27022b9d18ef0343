package stored

import (
	"context"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/bridge"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
)

// An outline describes the stored record of an activation, as of its load or its last save. Package prune deletes a record
// that has been empty for a day, even if its grain is active. The outline is enough to put such a record back.
type outline struct {
	hasState, hasEvents bool
	taken, writer       uint64 // as in driver.Record
}

func (o *outline) empty() bool { return !o.hasState && !o.hasEvents }

// saved updates o after c has been stored, and the earlier events deleted if erased is set.
func (o *outline) saved(c *driver.Change, erased bool) {
	o.hasEvents = len(c.Events) > 0 || o.hasEvents && !erased
	o.writer = c.Writer
	if !c.Keep {
		o.hasState, o.taken = c.State.JSON != nil, c.Version
	}
}

// reclaim puts back the activation's empty record if it has been pruned, so that the change which the store has rejected
// with the error stale can be sent again. If the rejection has another cause, reclaim returns stale.
//
// The record gets its old version, because a delayed attempt at a change must never meet the version that it is based on a second time.
//
// A deleted record has no fencing token, so only the lease shows that no other activation has run. It is checked before the
// load, so that a replaced activation doesn't store its token, and again after it, when the token fences as usual.
func (w *workingCopy) reclaim(ctx context.Context, stale error) error {
	if !w.stored.empty() || !w.holdsLease() {
		return stale
	}
	r, err := w.client.Store.Load(ctx, w.client.ID(), w.token)
	if err != nil {
		return err
	}
	// An earlier attempt may have put back a part of the record.
	changedByAnother := r.Version > 0 && r.Writer != w.stored.writer
	if changedByAnother || !w.holdsLease() {
		return stale
	}

	for _, version := range []uint64{w.stored.taken, w.version} {
		if version <= r.Version {
			continue
		}
		err := w.client.Store.Save(ctx, &driver.Change{ID: w.client.ID(), Token: w.token, Claimed: true, Writer: w.stored.writer,
			From: r.Version, Version: version, Keep: version != w.stored.taken, Indexes: w.index.ForSave(nil)})
		if err != nil {
			return err
		}
		r.Version = version
	}
	return nil
}

// holdsLease reports whether the actor's guard admits it. Any goroutine may call it.
func (i *instance) holdsLease() bool { return i.home.System().Internal(bridge.Key{}).Admitted(i.home) }
