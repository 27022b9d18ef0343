package state

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/inspect"
)

// A workingCopy is an identity's state in memory, together with the changes that have not been
// saved yet. It loads the state, and saves the changes in one transaction.
type workingCopy struct {
	client *storeClient
	codec  *codec
	token  actor.Token

	value   any      // *T; nil until loaded
	version uint64   // stored version
	sum     [32]byte // hash of value's encoding when it was last loaded or saved
	history history  // used only with a journal

	// Changes that have not been saved yet.
	events    []Value
	reminders []Appointment
	posts     []Message
	consumed  []string // IDs of outbox messages
	erase     bool
	touched   bool // value may have changed
}

var errUnreadable = errors.New("stored data is unreadable and was left untouched")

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
		if w.value, err = w.history.restore(ctx, stored); err == nil {
			w.history.alignReplica(w.value)
		}
	default:
		err = w.restore(stored.State)
	}
	if err != nil {
		return fmt.Errorf("state: load %s: %w", w.client.id, err)
	}
	w.version = stored.Version
	return nil
}

// restore decodes the stored state.
func (w *workingCopy) restore(stored Value) error {
	value, err := w.codec.read(stored)
	if err != nil {
		return fmt.Errorf("%w: %w", errUnreadable, err)
	}
	// Hash the current encoding rather than the stored one, which may be of an older version,
	// lack new fields or have been edited by hand. Reading the state must not rewrite it.
	data, err := w.codec.encode(value)
	if err != nil {
		return fmt.Errorf("%w: %w", errUnreadable, err)
	}
	w.value, w.sum = value, sha256.Sum256(data)
	return nil
}

// raise applies an event to the state and adds it to the unsaved changes.
func (w *workingCopy) raise(raised any) error {
	var event any
	if w.history.journal != nil {
		event = w.history.journal.events.convert(raised)
	}
	if event == nil {
		return fmt.Errorf("the kind has no events of type %v; declare the type in state.KeepJournal", reflect.TypeOf(raised).Elem())
	}
	stored, err := w.history.journal.events.value(event)
	if err != nil {
		return err
	}
	w.events = append(w.events, stored)
	w.history.journal.apply(w.value, event)
	return w.history.journal.replay(w.history.replica, stored)
}

// setReminder adds r to the unsaved changes, replacing any with the same name.
func (w *workingCopy) setReminder(r Appointment) {
	w.reminders = append(slices.DeleteFunc(w.reminders, func(old Appointment) bool { return old.Name == r.Name }), r)
}

// eraseAll resets the state and makes the next save delete the stored data.
func (w *workingCopy) eraseAll() {
	reflect.ValueOf(w.value).Elem().SetZero()
	w.erase, w.events, w.reminders = true, nil, nil
	w.posts = slices.DeleteFunc(w.posts, func(m Message) bool { return m.To == w.client.id })
	if w.history.journal != nil {
		w.history.reset(w.codec.fresh(), 0)
	}
}

// unchanged reports whether the handlers have changed nothing since the last save.
func (w *workingCopy) unchanged() bool {
	if w.erase || len(w.events)+len(w.reminders)+len(w.posts) > 0 {
		return false
	}
	if w.history.journal != nil {
		return w.history.checkReplica(w.value) == nil
	}
	data, err := w.codec.encode(w.value)
	return err == nil && sha256.Sum256(data) == w.sum
}

// save writes the changes made since the last save, and reports whether there were any. It calls
// addReplies to add the replies that must be stored with them. After an error, w no longer
// matches the store and must not be saved again.
func (w *workingCopy) save(ctx context.Context, addReplies func(c *Change, changed bool) error) (saved bool, err error) {
	c := &Change{ID: w.client.id, Token: w.token, Writer: rand.Uint64N(1 << 63), From: w.version,
		Version: w.version + max(1, uint64(len(w.events))), Keep: true, Events: w.events, Appointments: w.reminders,
		Posted: w.posts, Consumed: w.consumed}
	began := time.Now()
	err = w.fill(c, addReplies)
	switch {
	case err != nil:
		err = fmt.Errorf("%w: %w", ErrRefused, err)
	case w.erase:
		err = w.client.call(ctx, func(ctx context.Context) error { return w.client.store.(Eraser).Erase(ctx, c) })
	case c.Keep && c.attachments() == 0:
		return false, nil
	default:
		err = w.client.call(ctx, func(ctx context.Context) error { return w.client.store.Save(ctx, c) })
	}
	inspect.Of(w.client.node).Saves.Add(time.Since(began))
	if err != nil {
		return false, fmt.Errorf("state: save %s: %w", w.client.id, err)
	}
	nudgeReceivers(w.client.node, c.Posted)
	w.version, w.erase, w.events, w.reminders, w.posts, w.consumed = c.Version, false, nil, nil, nil, nil
	return true, nil
}

// fill adds the state and the replies to c. It updates w as if c were already saved.
func (w *workingCopy) fill(c *Change, addReplies func(c *Change, changed bool) error) error {
	touched := w.touched || w.erase || c.attachments() > 0 // even a read-only step must save atomically
	w.touched = false
	if w.history.journal == nil && touched {
		if err := w.addState(c); err != nil {
			return err
		}
	}
	if err := addReplies(c, w.erase || !c.Keep || c.attachments() > 0); err != nil {
		return err
	}
	if w.history.journal != nil && (touched || c.attachments() > 0) {
		return w.history.addSnapshot(c, w.value, w.erase)
	}
	return nil
}

// addState adds the state to c if it has changed.
func (w *workingCopy) addState(c *Change) error {
	data, err := w.codec.encode(w.value)
	if err != nil {
		return err
	}
	sum := sha256.Sum256(data)
	if sum == w.sum && !w.erase {
		return w.codec.verifyUnchanged(w.value, data)
	}
	w.sum, c.Keep = sum, false
	c.State, err = w.codec.state(w.value, data)
	return err
}
