package persistence

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
	"github.com/protocluster/workshop/pkg/protocluster/internal/subscriptions"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/commit"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/index"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/journal"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/outbox"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/storeclient"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/subscriber"
)

// A saver reads an identity's record when the activation starts, and then writes the changes that the batch gives it, one transaction at a
// time. The record is the identity's own row in the store. The saver remembers its version, because each write must name the version that
// it builds on.
// [saver.newChange], which says what a write contains, is in exactlyonce.go.
//
// A saver never touches the state in memory, so the batch's timer may use it while a handler runs.
type saver struct {
	*activationInfo

	token actor.Token // the activation's fencing token; zero unless the kind is strict

	// These are told of each save.
	inbox   *outbox.Inbox    // notifies the receivers of the messages that the save has posted
	history *journal.History // nil unless the kind is a journal
	index   *index.Tracker   // nil unless the kind has indexes

	// These describe the stored record, as of the load or the last save that is known to have succeeded.
	version uint64
	record  recordSummary

	// erasedAt is zero unless the grain is erased. It is then the version of the last erasure, or of the load that found the grain erased.
	// It is atomic, because the actor reads it for each message, to filter late publications, even while the timer saves.
	erasedAt atomic.Uint64

	// unconfirmed is a write of trySnapshot whose outcome is unknown, or nil. The next save repeats it first, to learn the version.
	unconfirmed *transaction

	lastDuration time.Duration // how long the latest write took

	// lastWriter is the random number that identifies the latest save, or zero if that save failed before it was sent. If the save's
	// outcome is unknown, the next activation looks for this number in the record (doubt.go).
	lastWriter uint64
}

// A transaction is a save that is ready to be sent. Sending it again has no further effect.
type transaction struct {
	change        *driver.Change
	erase         bool          // the identity's stored data is deleted first
	keptTopics    []string      // the topics whose subscriptions the erasure keeps
	tally         journal.Tally // a journal's counts of events and versions, for its history once the change is saved
	singleAttempt bool          // a failed attempt is not retried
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

// resumeFrom makes the next save build on the record stored. The working copy has loaded history and index from that same record.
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

	// An erasure leaves an empty record, with a mark in place of the state's type.
	if stored.State.Type == subscriber.ErasedType && sv.record.empty() {
		sv.record.erased = true
		sv.erasedAt.Store(stored.Version)
	}
}

// neverSaved reports whether nothing is stored for the identity, so that there are no replies or reminders to look up.
func (sv *saver) neverSaved() bool { return sv.version == 0 }

// save writes toSave to the store. The pacing says how it waits if the store is overloaded. After an error other than driver.ErrRefused,
// the stored version is unknown, and nothing more may be saved.
func (sv *saver) save(ctx context.Context, toSave *changes, pacing storeclient.Pacing) error {
	sv.lastWriter = 0

	// An unconfirmed snapshot leaves the stored version unknown, so repeat it first. Either a success or a refusal settles the version.
	if earlier := sv.unconfirmed; earlier != nil {
		sv.unconfirmed = nil
		earlier.singleAttempt = false
		err := sv.write(ctx, *earlier, pacing)
		if err != nil && !errors.Is(err, driver.ErrRefused) {
			return err
		}
	}

	tx := sv.prepare(toSave)
	sv.lastWriter = tx.change.Writer
	return sv.write(ctx, tx, pacing)
}

// prepare returns the transaction that applies toSave to the stored version.
func (sv *saver) prepare(toSave *changes) transaction {
	change := sv.newChange(toSave)
	tx := transaction{change: change, erase: toSave.erase, keptTopics: toSave.resubscribed}
	if sv.history != nil {
		tx.tally = sv.history.Prepare(change, toSave.erase, toSave.snapshotErr)
	}
	if sv.record.isErasedAfter(change, toSave.erase) {
		change.State.Type = subscriber.ErasedType // tells the next activation that the grain was erased, and is not merely new
	}
	return tx
}

// addOtherChanges adds to change everything in toSave besides the state and the replies, which newChange has added.
func (sv *saver) addOtherChanges(change *driver.Change, toSave *changes) {
	change.Keep = !toSave.hasState                                 // if set, the stored state stays as it is
	change.Claimed = sv.allowsPruning && sv.token != actor.Token{} // if set, the store rejects the change if the record has been pruned
	change.Events = toSave.events
	change.Posted = toSave.posts
	change.Consumed = toSave.consumedPosts
	change.Indexes = sv.index.ForSave(toSave.indexKeys)

	// Each entry of a state.Map has a row of its own. If several steps have changed an entry or a reminder, only the last change counts.
	change.ClearedMaps = toSave.mapRows.Cleared
	change.MapEntries = lastOfEach(toSave.mapRows.Entries, mapEntryName)
	change.ExtraTime = toSave.mapRows.ExtraTime()

	for _, rows := range lastOfEach(toSave.reminders.All, reminderName) {
		change.Appointments = append(change.Appointments, rows.Reminder) // the driver's name for reminders

		if rows.Record != nil { // the reminder belongs to a schedule, whose second row is saved too
			change.Schedules = append(change.Schedules, *rows.Record)
		}
	}
}

// write sends tx, with retries, and records its success.
func (sv *saver) write(ctx context.Context, tx transaction, pacing storeclient.Pacing) error {
	change := tx.change
	sv.timing.reportVersion(change.Version)
	sv.warnIfLarge(change)
	outbox.BeforeSave(sv.client.Store, change) // leaves out the messages that change both posts and deletes, and prepares a notification

	attempt := func(ctx context.Context) error { return sv.attempt(ctx, tx) }
	began := time.Now()
	var err error
	switch {
	case tx.singleAttempt:
		err = sv.client.WriteOnce(ctx, attempt)
	case pacing.Ticket != nil:
		// A save has a ticket if no caller could retry its message. It keeps trying, and the member counts the memory that it holds.
		pacing.Bytes = 2 * sizeOf(change) // the working copy holds about as much again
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
	change := tx.change
	if change.ExtraTime > 0 { // it has so many map entries that no attempt would succeed within the usual timeout
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(context.WithoutCancel(ctx), storeclient.Timeout+change.ExtraTime)
		defer cancel()
	}

	write := func() error { return sv.writeOrRestorePruned(ctx, tx) }
	if tx.erase { // an erasure also ends the grain's subscriptions, once write has succeeded
		return subscriptions.Erase(ctx, sv.client.Node(), sv.client.Store, change, tx.keptTopics, write)
	}
	return write()
}

// recordSaved makes the next save build on tx, which the store has applied.
func (sv *saver) recordSaved(tx transaction) {
	change := tx.change
	sv.inbox.AfterSave(change)
	sv.index.Saved(change.Indexes)

	// An erased grain that stays empty keeps the version of its last erasure.
	sv.record.update(change, tx.erase)
	if !sv.record.erased {
		sv.erasedAt.Store(0)
	} else if tx.erase {
		sv.erasedAt.Store(change.Version)
	}

	sv.version = change.Version
	if sv.history != nil {
		sv.history.Saved(tx.tally)
	}
}

// trySnapshot makes one attempt to save a journal's snapshot. A failure doesn't stop the activation, since the state is the
// same either way.
func (sv *saver) trySnapshot(ctx context.Context, snapshot driver.Value) {
	tx := sv.prepare(&changes{state: snapshot, hasState: true})
	tx.singleAttempt = true

	err := sv.write(ctx, tx, storeclient.Pacing{}) // the client logs the store's errors
	if err != nil && failureOf(err) == commit.MaybeWritten {
		sv.unconfirmed = &tx
	}
}

// largeSize is the size in bytes above which a state gets a warning.
const largeSize = 1 << 20

func (sv *saver) warnIfLarge(change *driver.Change) {
	size := len(change.State.JSON)
	if size > largeSize && sv.warnedOfSize.Allow(time.Minute) {
		sv.client.Node().System().Logger().Warn("state: a state is large, so it is slow to save and to load; divide it among more grains",
			"identity", change.ID.String(), "bytes", size)
	}
}

// sizeOf returns the number of bytes of the application's data in change.
func sizeOf(change *driver.Change) int {
	size := len(change.State.JSON)
	for _, event := range change.Events {
		size += len(event.JSON)
	}
	for _, entry := range change.MapEntries {
		size += len(entry.JSON)
	}
	for _, message := range change.Posted {
		size += len(message.Payload.Data)
	}
	return size
}
