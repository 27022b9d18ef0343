package persistence

import (
	"fmt"
	"sync"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/commit"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/dedupe"
)

// This file keeps a request from running twice. A repeat receives the reply of the first request, which is either still in progress or
// stored. It begins with deduplicator.admit, which is in exactlyonce.go.

// A deduplicator answers the repeats among an activation's requests. Only the actor uses it.
//
// A request's idempotency key is either the caller's own (commit.CallerKey), or one that the library has generated for its first attempt
// (commit.GeneratedKey) and reuses for its retries (commit.RetriedKey). A caller's key may also have an alias: another spelling of it,
// under which the same request may be in progress or stored.
//
// Invariant: a repeat always finds an admitted key. The replier lists the key as in progress until the answer is saved,
// and storedReplies has the key from before that save.
type deduplicator struct {
	*activationInfo

	runner   *runner
	replier  *replier
	throttle *throttle

	storedReplies dedupe.Table
}

// deduplicates reports whether the kind has the option state.Deduplicate.
func (k *Kind) deduplicates() bool { return k.replyRetention > 0 }

// isKeyed reports whether the kind deduplicates a request with the given metadata, which may be nil.
func (k *Kind) isKeyed(meta *actor.Meta) bool {
	return k.deduplicates() && meta != nil && meta.Header[grains.Key] != "" && k.readOnlyMethods[meta.Method] == nil
}

// upcomingKeys returns the keys of the requests that are next in the mailbox. It omits those in progress,
// whose replies may be waiting for a save.
func (d *deduplicator) upcomingKeys() (keys []string) {
	for _, meta := range d.actorCtx.System().Internal(hooks.Key{}).Upcoming(d.actorCtx, maxBatch) {
		if !d.isKeyed(meta) {
			continue
		}
		key, alias := dedupe.KeysOf(meta.Header)
		for _, spelling := range [...]string{key, alias} {
			if spelling != "" && d.replier.inProgress(spelling) == nil {
				keys = append(keys, spelling)
			}
		}
	}
	return keys
}

// joinInProgress reports whether a request with the key of keyed is in progress. If so, the caller of ctx will get its outcome, or an
// error if it has reused the key for another request.
func (d *deduplicator) joinInProgress(ctx actor.Context, keyed *dedupe.KeyedRequest, arrival commit.Arrival) bool {
	key, alias := keyed.Keys()
	first := d.replier.inProgress(key)
	if first == nil && alias != "" {
		first = d.replier.inProgress(alias)
	}
	if first == nil || first.keyed == nil {
		return false
	}

	if keyed.IsRepeatOf(ctx, first.keyed) {
		d.filterRepeat(ctx, arrival, func() { d.replier.addRepeat(first, ctx) })
	} else {
		d.answerRepeat(ctx, arrival, keyed.ErrReused())
	}
	return true
}

// rejectAfterFailedLookup tells the caller of ctx that its request has not run, because the lookup of its key has failed with err.
func rejectAfterFailedLookup(ctx actor.Context, err error) {
	why := fmt.Errorf("%w: look up the idempotency key: %w", actor.ErrNotDelivered, &saveError{err})
	ctx.System().Send(ctx.Sender(), &actor.RejectedError{Reason: why})
}

// answerRepeat responds to a repeat. The reply reveals no unsaved state, so it need not wait.
func (d *deduplicator) answerRepeat(ctx actor.Context, arrival commit.Arrival, reply any) {
	d.filterRepeat(ctx, arrival, func() { ctx.System().Send(ctx.Sender(), reply) })
}

// filterRepeat calls accept unless an incoming filter rejects the repeat. A repeat with a generated key skips the
// filters, because it is the library's own retry of a call that the filters have already accepted.
func (d *deduplicator) filterRepeat(ctx actor.Context, arrival commit.Arrival, accept func()) {
	filters, _ := ctx.Value(grains.Filters{}).(func(actor.ReceiveFunc) actor.ReceiveFunc)
	if filters == nil || arrival != commit.CallerKey {
		accept()
		return
	}
	d.runner.handle(ctx, d.newTrackedMessage(ctx, commit.UnkeyedRequest), func(ctx actor.Context) {
		acceptOnce := sync.OnceFunc(accept) // immediately, in case a filter panics at the nil reply
		filters(func(actor.Context) { acceptOnce() })(ctx)
	})
}
