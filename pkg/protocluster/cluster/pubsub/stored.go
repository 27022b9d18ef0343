package pubsub

import (
	"context"
	"maps"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// This file keeps a registry's list and its stores in agreement.

// A loadFailure is a registry's failure to load its list.
type loadFailure struct {
	err error
	at  time.Time
}

// load reads the store, if that is due. It fails only if the list is not complete.
func (r *registry) load(ctx context.Context) error {
	if !r.stores.Durable() {
		r.complete = true
		return nil
	}
	mayDiffer := len(r.all)+len(r.unsaved) > 0 || !r.strict || r.loaded.IsZero()
	if r.complete && (time.Since(r.loaded) < reloadEvery || !mayDiffer) {
		return nil
	}
	if last := r.local.loadFailure.Load(); !r.complete && last != nil && time.Since(last.at) < loadPause {
		return last.err
	}

	if err := r.reconcile(ctx); err != nil && !r.complete {
		r.local.loadFailure.Store(&loadFailure{err, time.Now()})
		return err
	}
	r.complete, r.loaded = true, time.Now()
	return nil
}

// reconcile makes the list equal to the stored one. It first saves the subscriptions that come from a member without this store.
func (r *registry) reconcile(ctx context.Context) error {
	if err := r.save(ctx, r.unsaved); err != nil {
		return err
	}
	clear(r.unsaved)

	stored, err := r.stores.Subscribers(ctx, r.topic)
	if err != nil {
		return err
	}
	missing := maps.Clone(r.all)
	for _, id := range stored {
		delete(missing, toIdentity(id))
		r.note(toIdentity(id), true)
	}

	foreign, err := r.stores.Unknown(ctx, r.topic, byOutcome(missing)[true])
	if err == nil && len(foreign) > 0 {
		r.warnOfOtherStores()
		err = r.stores.Change(ctx, r.topic, foreign, nil)
	}
	if err != nil {
		return err
	}
	for _, id := range foreign {
		delete(missing, toIdentity(id))
	}
	for to := range missing {
		r.note(to, false)
	}
	return nil
}

func (r *registry) save(ctx context.Context, changes map[subscriber]bool) error {
	ids := byOutcome(changes)
	return r.stores.Change(ctx, r.topic, ids[true], ids[false])
}

// byOutcome returns the identities that changes adds and removes.
func byOutcome(changes map[subscriber]bool) map[bool][]cluster.Identity {
	ids := make(map[bool][]cluster.Identity)
	for to, on := range changes {
		ids[on] = append(ids[on], to.identity())
	}
	return ids
}

// noteSaved updates unsaved for a change that has passed save, and is about to be made in memory.
func (r *registry) noteSaved(to subscriber, on bool) {
	_, differed := r.unsaved[to]
	switch changes := r.all[to] != on; {
	case r.stores.Durable(), changes && differed:
		delete(r.unsaved, to)
	case changes:
		r.unsaved[to] = on
	}
}

func (r *registry) warnOfOtherStores() {
	if r.local.warned.Allow(warnEvery) {
		r.local.node.System().Logger().Warn("pubsub: this member lacks the store that has a topic's subscriptions, "+
			"so a crash can lose them; give all members that register pubsub.Kind() the same stores", "topic", r.topic)
	}
}
