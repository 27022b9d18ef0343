package persistence

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/subscriptions"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/journal/gapcount"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/subscriber"
)

// This file erases a grain, which deletes its stored data and ends its subscriptions to topics.
//
// An erasure is a pending change like any other, so it is undone if the handler fails. The handler may carry on after it, and whatever it
// then changes is saved as the beginning of a new state. If it changes nothing, the record is left empty, and marked as erased.

// Erase resets the state of ctx's grain, and makes the step's save delete the stored data. It implements state.Erase.
func Erase(ctx context.Context) {
	if a := lockPendingChanges(ctx, "Erase"); a != nil {
		defer a.pendingMu.Unlock()
		a.workingCopy.eraseAll()
	}
}

// eraseAll resets the state and the pending changes.
func (w *workingCopy) eraseAll() {
	if w.history != nil { // a journal keeps a replica of the state, which must stay equal to it
		w.copyBeforeEvent() // records both in the savepoint, so that the erasure can be undone
		reflect.ValueOf(w.history.Replica()).Elem().SetZero()
	}
	reflect.ValueOf(w.value).Elem().SetZero()
	w.maps.Allocate() // makes each state.Map in the zero state ready for use

	// Two sorts of pending changes survive: the messages posted to other grains, and the deletion of the posted messages that are done.
	toOthers := slices.DeleteFunc(slices.Clone(w.pending.posts), func(m driver.Message) bool { return m.To == w.client.ID() })
	w.pending = changes{erase: true, posts: toOthers, consumedPosts: w.pending.consumedPosts}
}

// Subscribed is called when the handler of ctx has subscribed an identity to a topic. If that identity is the handler's own grain, and the
// handler has already erased the grain, the erasure must not end the new subscription. It implements grains.Persistence.
func (*Kind) Subscribed(ctx context.Context, kind, identity, topic string) {
	a := activationOfHandler(ctx)
	if a == nil || a.client.ID() != (cluster.Identity{Kind: kind, Identity: identity}) {
		return
	}

	a.pendingMu.Lock()
	defer a.pendingMu.Unlock()
	if pending := &a.workingCopy.pending; pending.erase {
		pending.resubscribed = append(pending.resubscribed, topic)
	}
}

// noteErasure is called when a step has erased the grain. The argument eraser is that step's message. The other keyed requests in
// progress then store only their keys, because their replies could hold erased data.
func (rp *replier) noteErasure(eraser *trackedMessage) {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	for _, msg := range rp.messages.byKey {
		isOtherRequest := msg != eraser && msg.keyed != nil // the table has reminders too
		if isOtherRequest && msg.Unanswered() {
			msg.keyed.MarkErased()
		}
	}
}

// finishErasure is called with the record that an activation has loaded. A store can't delete the data and end the subscriptions in one
// transaction, so a crash in between can leave an erased grain with subscriptions. finishErasure ends those.
func (sv *saver) finishErasure(ctx context.Context, stored driver.Record) error {
	if stored.State.Type != subscriber.ErasedType { // this type marks the record of an erased grain
		return nil
	}

	// The erasure has noted the number that identifies its save, the Writer, in each subscription that it was about to end.
	return sv.client.Read(ctx, func(ctx context.Context) error {
		return subscriptions.Resume(ctx, sv.client.Node(), sv.client.Store, sv.client.ID(), stored.Writer)
	})
}

// EraseStored erases id directly in the store, without an activation. It retries after a version conflict. It implements
// state.EraseStored.
func EraseStored(ctx context.Context, store driver.Store, id cluster.Identity) error {
	for {
		err := tryEraseStored(ctx, store, id)
		if err == nil {
			return nil
		}
		if !errors.Is(err, driver.ErrStale) {
			return fmt.Errorf("state: erase %s: %w", id, wire.StoreError(err))
		}
	}
}

// tryEraseStored reads the record of id, and erases that version of it.
func tryEraseStored(ctx context.Context, store driver.Store, id cluster.Identity) error {
	record, err := store.Load(ctx, id, actor.Token{})
	if err != nil {
		return err
	}

	version := record.Version + 1
	erasure := &driver.Change{
		ID:      id,
		Writer:  gapcount.Count{}.Writer(version), // a journal counts its events in the Writer of each save, and none are left
		From:    record.Version,
		Version: version,
		State:   driver.Value{Type: subscriber.ErasedType},
	}

	// Write the erasure, and then end all subscriptions. There is no node to notify, and no topic to keep.
	return subscriptions.Erase(ctx, nil, store, erasure, nil, func() error { return store.Erase(ctx, erasure) })
}
