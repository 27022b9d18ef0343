package persistence

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
	"github.com/protocluster/workshop/pkg/protocluster/internal/subscriptions"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/index"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/journal"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/outbox"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/storeclient"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/subscriber"
)

// This file writes to the store. saver.newChange, which says what a save contains, is in exactlyonce.go.

// largeSize is the size above which a state gets a warning.
const largeSize = 1 << 20

// A saver writes an activation's changes to its stored record, one transaction at a time. It never touches the state in
// memory, so a batch's timer may use it while a handler runs.
type saver struct {
	*activationInfo

	token actor.Token // the fencing token; zero unless the kind uses one

	// These are told of each save.
	inbox   *outbox.Inbox
	history *journal.History // nil unless the kind stores events
	index   *index.Tracker   // nil unless it has indexes

	// These describe the stored record, as of the load or the last save that is known to have succeeded.
	version uint64
	record  recordSummary

	// erasedAt is zero unless record.erased is set, and changes with each erasure. Unlike record, it may be read during a save.
	erasedAt atomic.Uint64

	// unconfirmed is a save of trySnapshot whose outcome is unknown, or nil. The next save repeats it first, to learn the version.
	unconfirmed *transaction

	lastDuration time.Duration // of the latest save
	lastWriter   uint64        // likewise, or zero if it has failed before it was sent
}

// A transaction is a save that is ready to be sent. Sending it again has no further effect.
type transaction struct {
	change        *driver.Change
	erase         bool
	keptTopics    []string      // the topics whose subscriptions the erasure keeps
	tally         journal.Tally // of the history, once the change is saved
	singleAttempt bool
}

// read returns the stored record. A nonzero token makes the store reject later saves by earlier activations.
func (sv *saver) read(ctx context.Context, token actor.Token) (stored driver.Record, err error) {
	sv.token = token
	err = sv.client.Read(ctx, func(ctx context.Context) (err error) {
		stored, err = sv.client.Store.Load(ctx, sv.client.ID(), token)
		return err
	})
	return stored, err
}

// finishErasure ends the subscriptions that an interrupted erasure has left, if stored is the record of an erased grain.
func (sv *saver) finishErasure(ctx context.Context, stored driver.Record) error {
	if stored.State.Type != subscriber.ErasedType {
		return nil
	}
	return sv.client.Read(ctx, func(ctx context.Context) error {
		return subscriptions.Resume(ctx, sv.client.Node(), sv.client.Store, sv.client.ID(), stored.Writer)
	})
}

// resumeFrom makes the next save follow stored, from which the history and the index have been loaded.
func (sv *saver) resumeFrom(stored driver.Record, history *journal.History, index *index.Tracker) {
	sv.history = history
	sv.index = index
	sv.version = stored.Version
	sv.record = recordSummary{
		hasState:     stored.State.JSON != nil,
		hasEvents:    history != nil && !history.NothingStored(),
		stateVersion: stored.Taken,
		writer:       stored.Writer,
	}
	if stored.State.Type == subscriber.ErasedType && sv.record.empty() {
		sv.record.erased = true
		sv.erasedAt.Store(stored.Version)
	}
}

// save writes c to the store. After an error other than ErrRefused, the stored version is unknown, and nothing more may be saved.
func (sv *saver) save(ctx context.Context, c *changes, pacing storeclient.Pacing) error {
	sv.lastWriter = 0
	if earlier := sv.unconfirmed; earlier != nil {
		sv.unconfirmed = nil
		earlier.singleAttempt = false
		if err := sv.write(ctx, *earlier, pacing); err != nil && !errors.Is(err, driver.ErrRefused) {
			return err
		}
	}

	tx := sv.prepare(c)
	sv.lastWriter = tx.change.Writer
	return sv.write(ctx, tx, pacing)
}

// trySnapshot makes one attempt to save a journal's snapshot. A failure doesn't stop the activation, since the state is the
// same either way.
func (sv *saver) trySnapshot(ctx context.Context, snapshot driver.Value) {
	tx := sv.prepare(&changes{state: snapshot, hasState: true})
	tx.singleAttempt = true
	err := sv.write(ctx, tx, storeclient.Pacing{}) // the client logs the store's errors

	notWritten := errors.Is(err, actor.ErrNotDelivered) || errors.Is(err, driver.ErrRefused)
	if err != nil && !notWritten {
		sv.unconfirmed = &tx
	}
}

// prepare returns the transaction that applies c to the stored version.
func (sv *saver) prepare(c *changes) transaction {
	change := sv.newChange(c)
	tx := transaction{change: change, erase: c.erase, keptTopics: c.resubscribed}
	if sv.history != nil {
		tx.tally = sv.history.Prepare(change, c.erase, c.snapshotErr)
	}
	if sv.record.isErasedAfter(change, c.erase) {
		change.State.Type = subscriber.ErasedType
	}
	return tx
}

// addOtherChanges adds to change what c saves besides the state and the replies.
func (sv *saver) addOtherChanges(change *driver.Change, c *changes) {
	change.Keep = !c.hasState
	change.Claimed = sv.allowsPruning && sv.token != actor.Token{}
	change.Events = c.events
	change.Posted = c.posts
	change.Consumed = c.consumedPosts
	change.Indexes = sv.index.ForSave(c.indexKeys)

	change.ClearedMaps = c.mapRows.Cleared
	change.MapEntries = lastOfEach(c.mapRows.Entries, mapEntryName)
	change.ExtraTime = c.mapRows.ExtraTime()

	sv.addReminders(change, lastOfEach(c.reminders.All, reminderName))
}

// write sends tx, with retries, and records its success.
func (sv *saver) write(ctx context.Context, tx transaction, pacing storeclient.Pacing) error {
	c := tx.change
	sv.timing.reportVersion(c.Version)
	sv.warnIfLarge(c)
	outbox.BeforeSave(sv.client.Store, c)

	attempt := func(ctx context.Context) error { return sv.attempt(ctx, tx) }
	began := time.Now()
	var err error
	switch {
	case tx.singleAttempt:
		err = sv.client.WriteOnce(ctx, attempt)
	case pacing.Ticket != nil:
		pacing.Bytes = 2 * sizeOf(c) // the working copy holds about as much again
		err = sv.client.WriteUntilAnswered(ctx, pacing, attempt)
	default:
		err = sv.client.Write(ctx, attempt)
	}
	sv.lastDuration = time.Since(began)
	inspect.Of(sv.client.Node()).Saves.Add(sv.lastDuration)
	if err != nil {
		return fmt.Errorf("state: save %s: %w", sv.client.ID(), err)
	}
	sv.recordSaved(tx)
	return nil
}

// attempt sends tx once.
func (sv *saver) attempt(ctx context.Context, tx transaction) error {
	c := tx.change
	if c.ExtraTime > 0 { // no attempt would succeed within the usual timeout
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(context.WithoutCancel(ctx), storeclient.Timeout+c.ExtraTime)
		defer cancel()
	}

	write := func() error { return sv.writeOrRestorePruned(ctx, c, tx.erase) }
	if tx.erase {
		return subscriptions.Erase(ctx, sv.client.Node(), sv.client.Store, c, tx.keptTopics, write)
	}
	return write()
}

// recordSaved makes the next save build on tx, which the store has applied.
func (sv *saver) recordSaved(tx transaction) {
	c := tx.change
	sv.inbox.AfterSave(c)
	sv.index.Saved(c.Indexes)
	sv.record.update(c, tx.erase)
	if !sv.record.erased {
		sv.erasedAt.Store(0)
	} else if tx.erase {
		sv.erasedAt.Store(c.Version)
	}
	sv.version = c.Version
	if sv.history != nil {
		sv.history.Saved(tx.tally)
	}
}

func (sv *saver) warnIfLarge(c *driver.Change) {
	if size := len(c.State.JSON); size > largeSize && sv.warnedOfSize.Allow(time.Minute) {
		sv.client.Node().System().Logger().Warn("state: a state is large, so it is slow to save and to load; divide it among more grains",
			"identity", c.ID.String(), "bytes", size)
	}
}

// sizeOf returns the number of bytes of data in c.
func sizeOf(c *driver.Change) int {
	n := len(c.State.JSON)
	for _, e := range c.Events {
		n += len(e.JSON)
	}
	for _, e := range c.MapEntries {
		n += len(e.JSON)
	}
	for _, m := range c.Posted {
		n += len(m.Payload.Data)
	}
	return n
}

// writeOrRestorePruned makes one attempt to store c. If the record turns out to have been pruned, it puts that back first.
func (sv *saver) writeOrRestorePruned(ctx context.Context, c *driver.Change, erase bool) error {
	err := sv.saveOrErase(ctx, c, erase)
	if mayBePruned := c.Claimed && errors.Is(err, driver.ErrStale); !mayBePruned {
		return err
	}
	if err := sv.restorePruned(ctx, err); err != nil {
		return err
	}
	return sv.saveOrErase(ctx, c, erase)
}

func (sv *saver) saveOrErase(ctx context.Context, c *driver.Change, erase bool) error {
	if erase {
		return sv.client.Store.Erase(ctx, c)
	}
	return sv.client.Store.Save(ctx, c)
}

// A recordSummary is enough to put an empty record back. Package prune deletes a record that has been empty for a day, even if
// its grain is active.
type recordSummary struct {
	hasState, hasEvents  bool
	erased               bool   // it has been empty since an erasure
	stateVersion, writer uint64 // Taken and Writer of driver.Record
}

func (o *recordSummary) empty() bool { return !o.hasState && !o.hasEvents }

// isErasedAfter reports whether c leaves the grain erased. The argument erases reports whether c is an erasure.
func (o *recordSummary) isErasedAfter(c *driver.Change, erases bool) bool {
	return (erases || o.erased) && c.State.JSON == nil && len(c.Events) == 0
}

// update updates o after c has been stored, and the earlier events deleted if erased is set.
func (o *recordSummary) update(c *driver.Change, erased bool) {
	o.erased = o.isErasedAfter(c, erased)
	o.hasEvents = len(c.Events) > 0 || o.hasEvents && !erased
	o.writer = c.Writer
	if !c.Keep {
		o.hasState = c.State.JSON != nil
		o.stateVersion = c.Version
	}
}

// restorePruned puts back the activation's empty record if it has been pruned, so that the change which the store has rejected
// with staleErr can be sent again. If the rejection has another cause, it returns staleErr.
//
// The record gets its old version, because a delayed attempt at a change must never meet the version that it is based on a second time.
//
// A deleted record has no fencing token, so only the lease shows that no other activation has run. It is checked before the
// load, so that a replaced activation doesn't store its token, and again after it, when the token fences as usual.
func (sv *saver) restorePruned(ctx context.Context, staleErr error) error {
	if !sv.record.empty() || !sv.holdsLease() {
		return staleErr
	}
	r, err := sv.client.Store.Load(ctx, sv.client.ID(), sv.token)
	if err != nil {
		return err
	}
	// An earlier attempt may have put back a part of the record.
	changedByAnother := r.Version > 0 && r.Writer != sv.record.writer
	if changedByAnother || !sv.holdsLease() {
		return staleErr
	}

	var state driver.Value
	if sv.record.erased {
		state.Type = subscriber.ErasedType
	}

	// The first save restores the version at which the state was last written, and the second the version of the record.
	for _, version := range []uint64{sv.record.stateVersion, sv.version} {
		if version <= r.Version {
			continue
		}
		err := sv.client.Store.Save(ctx, &driver.Change{ID: sv.client.ID(), Token: sv.token, Claimed: true, Writer: sv.record.writer,
			From: r.Version, Version: version, Keep: version != sv.record.stateVersion, State: state, Indexes: sv.index.ForSave(nil)})
		if err != nil {
			return err
		}
		r.Version = version
	}
	return nil
}

// holdsLease reports whether the actor's guard admits it. Any goroutine may call it.
func (i *activationInfo) holdsLease() bool {
	return i.actorCtx.System().Internal(hooks.Key{}).Admitted(i.actorCtx)
}
