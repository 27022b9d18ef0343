package state

import (
	"context"
	"crypto/sha256"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/inspect"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/codec"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/handoff"
)

// A workingCopy is an identity's state in memory. It loads the state, collects the changes of each
// step or undoes them, and saves them.
//
// A handler changes only value, history.replica, draft and replacements, and a savepoint restores exactly those. The other
// fields change when a step can no longer be undone.
//
// Only the actor may use it, except that save may run on another goroutine during a handler.
type workingCopy struct {
	client *storeClient
	codec  *codec.Codec
	token  actor.Token

	value   any      // *T; nil until loaded
	sum     [32]byte // hash of value's encoding when its changes were last taken
	anagram uint64   // another hash of that encoding; see image
	draft   changes  // made since then
	history history  // used only with a journal
	index   *indexing

	version  uint64 // stored version
	expected uint64 // the version after the last events that were taken; saves without events can overtake it
	handoffs handoff.Guard

	stepStart *savepoint // of the running step; meaningless between steps
	runStart  *savepoint // nil unless incoming filters have run the handler in this step

	replacements map[string]booking // by name; copied on write, since savepoints share it; see replaceLater
	saveTook     time.Duration      // by the latest save
}

var errUnreadable = wire.ErrUnreadable

// load reads the state from the store. A nonzero token fences earlier activations.
func (w *workingCopy) load(ctx context.Context, token actor.Token) error {
	w.token = token
	var stored Record
	err := w.client.call(ctx, func(ctx context.Context) (err error) {
		stored, err = w.client.store.Load(ctx, w.client.id, w.token)
		return err
	})
	switch {
	case err != nil:
	case w.history.journal != nil:
		w.value, err = w.history.restore(ctx, stored)
		if err == nil {
			w.history.alignReplica(w.value)
		}
	default:
		err = w.restore(stored.State)
	}
	if err != nil {
		return fmt.Errorf("state: load %s: %w", w.client.id, err)
	}
	w.version, w.expected = stored.Version, stored.Version
	return nil
}

// restore decodes the stored state.
func (w *workingCopy) restore(stored Value) error {
	value, err := w.codec.Read(stored.Type, stored.JSON)
	if err != nil {
		return fmt.Errorf("%w: %w", errUnreadable, err)
	}
	// Hash the current encoding rather than the stored one, which may be of an older version,
	// lack new fields or have been edited by hand. Reading the state must not rewrite it.
	data, err := w.codec.Encode(value)
	if err != nil {
		return fmt.Errorf("%w: %w", errUnreadable, err)
	}
	w.value, w.sum, w.anagram = value, sha256.Sum256(data), w.codec.Anagram(data)
	return nil
}

// raise applies an event to the state and adds it to the unsaved changes.
func (w *workingCopy) raise(raised any) error {
	var event any
	if w.history.journal != nil {
		event = w.history.journal.events.Convert(raised)
	}
	if event == nil {
		return fmt.Errorf("the kind has no events of type %v; declare the type in its state.Journal", reflect.TypeOf(raised).Elem())
	}
	stored, err := asValue(w.history.journal.events.Value(event))
	if err != nil {
		return err
	}
	w.beforeEvent()
	w.draft.events = append(w.draft.events, stored)
	w.history.journal.apply(w.value, event)
	return w.history.journal.replay(w.history.replica, stored)
}

// setReminder adds r to the draft, where it replaces any with the same name.
func (w *workingCopy) setReminder(r booking) {
	w.dropReplacement(r.Name)
	w.draft.reminders = append(w.draft.reminders, r)
}

// cancelReminder makes the draft delete the reminder with the given name.
func (w *workingCopy) cancelReminder(name string) {
	w.setReminder(booking{Appointment: w.client.appointment(name, time.Time{}, 0)})
}

// eraseAll resets the state and makes the next save delete the stored data.
func (w *workingCopy) eraseAll() {
	if w.history.journal != nil {
		w.beforeEvent()
		reflect.ValueOf(w.history.replica).Elem().SetZero()
	}
	reflect.ValueOf(w.value).Elem().SetZero()
	toOthers := slices.DeleteFunc(slices.Clone(w.draft.posts), func(m Message) bool { return m.To == w.client.id })
	w.replacements = nil
	w.draft = changes{erase: true, posts: toOthers, consumed: w.draft.consumed}
}

// An image is the encoded state at the end of a step.
type image struct {
	data    []byte // nil for a journal
	sum     [32]byte
	anagram uint64 // a hash that ignores the order of the bytes
}

// encode encodes the state. It fails if the state has changed in a way that would not be stored.
func (w *workingCopy) encode() (image, error) {
	if w.history.journal != nil {
		return image{}, w.history.checkReplica(w.value)
	}
	data, err := w.codec.Encode(w.value)
	if err != nil {
		return image{}, err
	}
	e := image{data, sha256.Sum256(data), w.codec.Anagram(data)}
	if e.sum == w.sum {
		err = w.codec.VerifyUnchanged(w.value, data)
	}
	return e, err
}

// ignoringOrder returns e with the sum of the unchanged state if they seem to differ only because the encoding has no
// fixed order. Swapping two values of such a state looks the same, so use it only where no change is allowed. A change
// that it hides is saved with a later step.
func (w *workingCopy) ignoringOrder(e image) image {
	if e.sum != w.sum && e.anagram == w.anagram && w.codec.Varies(w.value, e.data) {
		e.sum = w.sum
	}
	return e
}

// modified reports whether anything has changed since the last call to take.
func (w *workingCopy) modified() bool {
	e, err := w.encode()
	stateChanged := err == nil && e.sum != w.sum
	return stateChanged || !w.draft.empty()
}

// pending returns the draft together with the state, whose encoding is e. It changes nothing.
func (w *workingCopy) pending(e image) (changes, error) {
	c := w.draft
	var err error
	switch {
	case w.history.journal != nil:
		if c.erase || len(c.events) > 0 {
			err = w.history.snapshot(&c, w.value, w.expected+uint64(len(c.events)))
		}
	case e.sum != w.sum || c.erase:
		c.hasState = true
		c.state, err = asValue(w.codec.State(w.value, e.data))
	}
	if err != nil {
		return changes{}, err
	}
	return c, nil
}

// versionAfter estimates the version that the save of c will lead to.
func (w *workingCopy) versionAfter(c *changes) uint64 {
	return max(w.expected, w.version) + uint64(len(c.events))
}

// take records that the pending changes belong to an entry now, and can no longer be rolled back. The keys are nil if
// they are unchanged.
func (w *workingCopy) take(e image, keys []IndexKeys, version uint64) {
	w.draft = changes{}
	w.sum, w.anagram = e.sum, e.anagram
	w.expected = version
	if keys != nil {
		w.index.taken = keys
	}
}

// complete adds a snapshot to a journal's changes if they have no event and one is due. The argument
// usable reports whether the state in memory matches the events.
func (w *workingCopy) complete(c *changes, usable bool) {
	switch {
	case w.history.journal == nil || c.erase || len(c.events) > 0 || c.empty():
	case usable:
		_ = w.history.snapshot(c, w.value, max(w.expected, w.version)+1) // fails only for an erasure
	case w.stepStart.snapshot != nil:
		c.state, c.hasState = *w.stepStart.snapshot, true
	}
}

// save writes from in one transaction. After an error other than ErrRefused, the stored version is
// unknown, and nothing more may be saved.
func (w *workingCopy) save(ctx context.Context, from *changes) error {
	c := &Change{ID: w.client.id, Token: w.token, Writer: rand.Uint64N(1 << 63), From: w.version,
		Version: w.version + max(1, uint64(len(from.events))), Keep: !from.hasState, State: from.state, Events: from.events,
		Posted: from.posts, Consumed: from.consumed, Replies: slices.Clip(lastOfEach(from.replies, replyKey)),
		Indexes: w.index.forSave(from.keys), Claimed: w.client.prunes() && w.token != actor.Token{}}
	w.client.addBookings(c, lastOfEach(from.reminders, reminderName))
	c.Posted = withoutConsumed(c.Posted, c.Consumed)
	var after tally
	if w.history.journal != nil {
		after = w.history.prepare(c, from)
	}
	probe := probeFor(w.client.store, c.Posted)
	if probe != nil {
		ctx = handoff.With(ctx, probe)
	}
	began, erase := time.Now(), from.erase
	err := w.client.callIn(ctx, &w.client.queues.Writes, func(ctx context.Context) error {
		if erase {
			return w.client.store.(Eraser).Erase(ctx, c)
		}
		return w.client.store.Save(ctx, c)
	})
	w.saveTook = time.Since(began)
	inspect.Of(w.client.node).Saves.Add(w.saveTook)
	if err != nil {
		return fmt.Errorf("state: save %s: %w", w.client.id, err)
	}
	w.handoffs.Saved(c.Writer)
	if probe != nil && probe.Writer.Load() != 0 {
		handOff(w.client.node, &c.Posted[0], probe.Writer.Load())
	} else {
		nudgeReceivers(w.client.node, c.Posted)
	}
	w.index.saved(c.Indexes)
	w.version, w.history.tally = c.Version, after
	return nil
}
