package pubsub

import (
	"context"
	"maps"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/clusterpb"
)

// This file keeps a registry's list and its stores in agreement.

// A loadFailure is a registry's failure to load its list.
type loadFailure struct {
	err error
	at  time.Time
}

// useStore calls f in the background, and then continues with its result. The registry must not be busy, and f must not use its list.
func (r *registry) useStore(ctx actor.Context, f func(context.Context) error, then func(error)) {
	if !r.stores.Durable() {
		then(nil)
		return
	}

	var err error
	done := ctx.System().NewFuture(0)
	run := func(ctx context.Context) {
		err = f(ctx)
		done.Complete(true)
	}
	if r.ext.tasks.Go("subscriptions", run) == nil {
		err = &actor.RejectedError{Reason: actor.ErrStopped}
		done.Complete(true)
	}

	r.busy = true
	ctx.ReenterAfter(done, func(any, error) {
		r.busy = false
		then(err)
		r.load(ctx)
		ctx.UnstashAll()
	})
}

// refresh asks for a load, if one is due. It fails only if the list is not complete, and a load has just failed.
func (r *registry) refresh(ctx actor.Context) error {
	if !r.stores.Durable() {
		r.complete = true
		return nil
	}
	mayDiffer := len(r.all)+len(r.unsaved) > 0 || !r.strict || r.loaded.IsZero()
	if r.loading != nil || r.complete && (time.Since(r.loaded) < reloadEvery || !mayDiffer) {
		return nil
	}
	if last := r.ext.loadFailure.Load(); !r.complete && last != nil {
		if time.Since(last.at) < loadPause {
			return last.err
		}
		if !r.ext.loadFailure.CompareAndSwap(last, &loadFailure{last.err, time.Now()}) { // one registry tries for all
			return last.err
		}
	}

	r.loading = ctx.System().NewFuture(maxReloadWait)
	ctx.ReenterAfter(r.loading, func(any, error) { ctx.UnstashAll() })
	r.load(ctx)
	return nil
}

// load begins the load that has been asked for, if there is one and the registry isn't busy.
func (r *registry) load(ctx actor.Context) {
	if r.loading == nil || r.busy {
		return
	}

	changes := maps.Clone(r.all)
	unsaved := maps.Clone(r.unsaved)
	handoffs := r.handoffs
	r.useStore(ctx, func(ctx context.Context) error { return r.reconcile(ctx, changes, unsaved) }, func(err error) {
		if r.handoffs != handoffs {
			return // useStore begins it again
		}
		r.loading.Complete(true)
		r.loading = nil

		switch {
		case err == nil:
			r.ext.loadFailure.Store(nil)
			clear(r.unsaved)
			for to, on := range changes {
				r.note(to, on)
			}
		case !r.complete:
			r.ext.loadFailure.Store(&loadFailure{err, time.Now()})
			return
		}
		r.complete = true
		r.loaded = time.Now()
	})
}

// reconcile turns list into the changes that make it equal to the stored one. It saves the subscriptions that come from a member
// without this store: one that has its own in memory, or runs v0.17.0.
func (r *registry) reconcile(ctx context.Context, list, unsaved map[subscriber]bool) error {
	if err := r.save(ctx, unsaved); err != nil {
		return err
	}
	stored, err := r.stores.Subscribers(ctx, r.topic)
	if err != nil {
		return err
	}
	for to := range list {
		list[to] = false
	}
	for _, id := range stored {
		list[toIdentity(id)] = true
	}

	foreign, err := r.stores.Unknown(ctx, r.topic, byOutcome(list)[false])
	if err != nil || len(foreign) == 0 {
		return err
	}
	for _, id := range foreign {
		list[toIdentity(id)] = true
	}
	return r.stores.Change(ctx, r.ext.node, r.topic, foreign, nil)
}

// noteErased records the subscribers of an erasure's notice, and reports whether any is not known to be unsubscribed.
func (r *registry) noteErased(notice *clusterpb.IdentityChange) (isNews bool) {
	for to := range changesIn(notice) {
		if _, decided := r.decided[to]; !decided || r.all[to] {
			r.erased[to] = true
			isNews = true
		}
	}
	return isNews
}

// finishErasures unsubscribes all that noteErased has recorded, and responds. The store decides, because a subscription may have
// overtaken a notice.
func (r *registry) finishErasures(ctx actor.Context) {
	ids := byOutcome(r.erased)[true]
	clear(r.erased)

	r.useStore(ctx, func(ctx context.Context) (err error) {
		ids, err = r.stores.FinishErasures(ctx, r.ext.node, r.topic, ids)
		return err
	}, func(err error) {
		if err != nil {
			r.loaded = time.Time{}
			r.respond(ctx, nil, err)
			return
		}
		changes := make(map[subscriber]bool, len(ids))
		for _, id := range ids {
			changes[toIdentity(id)] = false
		}
		r.respond(ctx, new(clusterpb.IdentityChange), r.apply(ctx, changes, true))
	})
}

func (r *registry) save(ctx context.Context, changes map[subscriber]bool) error {
	ids := byOutcome(changes)
	return r.stores.Change(ctx, r.ext.node, r.topic, ids[true], ids[false])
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
