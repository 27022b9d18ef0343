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

// A deduplicator keeps a request with an idempotency key from running twice. The activation passes each such request to
// [deduplicator.admit], which is in exactlyonce.go. A repeat then gets the reply of the first attempt, which is either still in progress or
// stored. Only the actor uses a deduplicator.
//
// A request's key is either the caller's own (commit.CallerKey), or one that the library has generated for its first attempt
// (commit.GeneratedKey) and reuses for its retries (commit.RetriedKey). A caller's key may also have an alias: another spelling of it,
// under which the same request may be in progress or stored.
//
// Invariant: a repeat always finds the key of an admitted request. The replier lists the key as in progress until the answer is saved.
// storedReplies gets the key earlier, when the step that stores it ends, so at least one of them has it at all times.
type deduplicator struct {
	*activationInfo

	runner   *runner
	replier  *replier
	throttle *throttle

	storedReplies dedupe.Table // looks up the replies that are stored, or about to be
}

// deduplicates reports whether the kind has the option state.Deduplicate.
func (k *Kind) deduplicates() bool { return k.replyRetention > 0 }

// isKeyed reports whether a request with the given metadata, which may be nil, goes through the deduplicator. A read-only method can safely
// run twice, so its key is ignored.
func (k *Kind) isKeyed(meta *actor.Meta) bool {
	if !k.deduplicates() || meta == nil {
		return false
	}
	hasKey := meta.Header[grains.Key] != ""
	return hasKey && k.readOnlyMethods[meta.Method] == nil
}

// joinInProgress reports whether an earlier request with the same key as the request of ctx is in progress. If so, the caller of ctx will
// get the outcome of that request, or an error if it has reused the key for a different request. The argument keyed describes the
// request of ctx, and arrival says what sort of key it has.
func (d *deduplicator) joinInProgress(ctx actor.Context, keyed *dedupe.KeyedRequest, arrival commit.Arrival) bool {
	key, alias := keyed.Keys()
	first := d.replier.inProgress(key)
	if first == nil && alias != "" {
		first = d.replier.inProgress(alias)
	}
	if first == nil || first.keyed == nil { // the replier lists reminders under keys too
		return false
	}

	if keyed.IsRepeatOf(ctx, first.keyed) {
		d.filterRepeat(ctx, arrival, func() { d.replier.addRepeat(first, ctx) })
	} else {
		d.answerRepeat(ctx, arrival, keyed.ErrReused())
	}
	return true
}

// answerRepeat sends reply to the caller of a repeat. The reply reveals no unsaved state, so it need not wait.
func (d *deduplicator) answerRepeat(ctx actor.Context, arrival commit.Arrival, reply any) {
	d.filterRepeat(ctx, arrival, func() { replyDirectly(ctx, reply) })
}

// filterRepeat calls accept unless one of the application's incoming filters rejects the repeat. A filter may check authorization, and
// knowing a key must not be enough to get its stored reply. A repeat with a generated key skips the filters, because it is the library's
// own retry of a call that they have already accepted.
func (d *deduplicator) filterRepeat(ctx actor.Context, arrival commit.Arrival, accept func()) {
	filters, _ := ctx.Value(grains.Filters{}).(func(actor.ReceiveFunc) actor.ReceiveFunc)
	if filters == nil || arrival != commit.CallerKey {
		accept()
		return
	}

	// The filters run as a step, with accept in place of the handler. The step counts as a request without a key, so that it stores nothing
	// under the key.
	//
	// A filter may call the handler several times, and accept runs at the first call. It can't wait until the filters have returned,
	// because a filter may panic when it finds that the handler has not replied.
	d.runner.handle(ctx, d.newTrackedMessage(ctx, commit.UnkeyedRequest), func(ctx actor.Context) {
		acceptOnce := sync.OnceFunc(accept)
		filters(func(actor.Context) { acceptOnce() })(ctx)
	})
}

// upcomingKeys returns the keys of the requests that are next in the mailbox, so that one query can look them all up. It omits the keys
// that are in progress, whose replies may be waiting for a save.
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

// rejectAfterFailedLookup tells the caller of ctx that its request has not run, because the lookup of its key has failed with err.
func rejectAfterFailedLookup(ctx actor.Context, err error) {
	why := fmt.Errorf("%w: look up the idempotency key: %w", actor.ErrNotDelivered, &saveError{err})
	replyDirectly(ctx, &actor.RejectedError{Reason: why})
}
