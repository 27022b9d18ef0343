package state

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/bridge"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/grains"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/commit"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/digest"
)

// Deduplicate makes a kind execute each request at most once per idempotency key. The reply or
// error is stored in the same transaction as the request's changes, and a repeated request
// receives it without running the handler. Replies are kept for retention, or longer if the request can still be retried;
// zero means 24 hours.
// [Edition.Durable] includes this option. Otherwise it must follow [Keep] or [KeepJournal], and cannot be combined with Type.Manual.
//
// A duplicate that arrives while the first request is in progress waits for its reply. Using a
// key for a different request fails with [cluster.ErrKeyReused]. Unless the caller passes
// [cluster.WithIdempotencyKey], the cluster generates a key and retries unknown outcomes
// itself. A handler whose changes were not saved runs again, so anything else that it does
// must be safe to repeat. To change another actor exactly once, use [Post].
//
// Each request costs a commit, even if it changes nothing; see [ReadOnly] for how to avoid that.
// Replies must be of types that can be sent to another node.
func Deduplicate(retention time.Duration) cluster.KindOption {
	return keeperOption("Deduplicate", func(kind *cluster.Kind, k *keeper) error {
		if retention < 0 {
			return errors.New("the retention is negative; use 0 for the default of 24 hours")
		}
		k.retention = cmp.Or(retention, 24*time.Hour)
		kind.Props = kind.Props.With(actor.WithValue(grains.Deduplicates{}, true))
		return k.effects.noReplies
	})
}

// A deduplicator answers the repeats among an activation's requests. Only the actor uses it.
//
// Invariant: a key that has been admitted is in progress in the replier until its answer is saved, and is in stored
// from before that save, so a repeat finds it in one or the other.
type deduplicator struct {
	*instance

	steps    *runner
	replies  *replier
	throttle *throttle

	stored replyTable
}

// isKeyed reports whether the kind deduplicates a request with the given metadata, which may be nil.
func (k *keeper) isKeyed(meta *actor.Meta) bool {
	return k.retention > 0 && meta != nil && meta.Header[grains.Key] != "" && k.readOnlyMethods[meta.Method] == nil
}

// upcomingKeys returns the keys of the requests that are next in the mailbox. It omits those in progress,
// whose replies may be waiting for a save.
func (d *deduplicator) upcomingKeys() (keys []string) {
	for _, meta := range d.home.System().Internal(bridge.Key{}).Upcoming(d.home, maxBatch) {
		key, alias := keysOf(meta.Header)
		for _, key := range [...]string{key, alias} {
			if key != "" && d.isKeyed(meta) && d.replies.inProgress(key) == nil {
				keys = append(keys, digest.Of([]byte(key)))
			}
		}
	}
	return keys
}

// admit returns the request of ctx, which has a key, and the context for its handler. It returns nil if it has
// dealt with the request itself, as it does with a repeat.
func (d *deduplicator) admit(ctx actor.Context) (*request, actor.Context) {
	key, alias := keysOf(ctx.Envelope().Meta.Header)
	c, arrival := newCall(ctx, key, d.retention)
	first := d.replies.inProgress(key)
	if first == nil && alias != "" {
		first = d.replies.inProgress(alias)
	}
	if first != nil && first.call != nil {
		if c.matches(first.call.Request, ctx) && c.reader == first.call.reader {
			d.filterRepeat(ctx, arrival, func() { d.replies.join(first, ctx) })
		} else {
			d.answerRepeat(ctx, arrival, c.errReused())
		}
		return nil, ctx
	}
	if arrival != commit.Retried && d.throttle.shed(ctx) { // only this attempt can resolve the unknown outcome of a retried request
		return nil, ctx
	}
	spellings := []string{c.Key} // the bare one first
	if alias != "" {
		spellings = append(spellings, digest.Of([]byte(alias)))
		if len(alias) < len(key) {
			slices.Reverse(spellings)
		}
	}
	for i := range spellings {
		if d.answerFromStore(ctx, c, arrival, spellings[i:]) {
			return nil, ctx
		}
	}
	c.source = spellings[0]
	c.nested.id = d.client.id
	c.nested.call = c
	r := d.newRequest(ctx, arrival)
	r.call = c
	return r, c.nested.in(d.replies.register(r, key))
}

// answerFromStore answers c if a reply is stored under the first of the given spellings of its key, or if the store can't
// tell. It reports whether it did. The other spellings share its round trip.
func (d *deduplicator) answerFromStore(ctx actor.Context, c *call, arrival commit.Arrival, spellings []string) bool {
	stored, err := d.stored.find(ctx, spellings[0], func() []string { return append(d.upcomingKeys(), spellings[1:]...) })
	if err != nil {
		why := fmt.Errorf("%w: look up the idempotency key: %w", actor.ErrNotDelivered, &saveError{err})
		ctx.System().Send(ctx.Sender(), &actor.RejectedError{Reason: why})
		return true
	}
	if stored.Key == "" {
		return false
	}
	reply := decodeReply(d.client.types, stored.Payload)
	if !c.matches(stored.Request, ctx) {
		reply = c.errReused()
	}
	if rejected, ok := reply.(*actor.RejectedError); ok && !errors.Is(rejected, actor.ErrUnknownOutcome) {
		c.nested.salt = append(c.nested.salt, stored.Payload.Data...) // a rejection has freed the key
		return false
	}
	d.answerRepeat(ctx, arrival, reply)
	return true
}

// answerRepeat responds to a repeat. The reply reveals no unsaved state, so it is not held.
func (d *deduplicator) answerRepeat(ctx actor.Context, arrival commit.Arrival, reply any) {
	d.filterRepeat(ctx, arrival, func() { ctx.System().Send(ctx.Sender(), reply) })
}

// filterRepeat calls accept unless an incoming filter rejects the repeat. A repeat with a
// generated key skips the filters, because it belongs to a call that they have accepted.
func (d *deduplicator) filterRepeat(ctx actor.Context, arrival commit.Arrival, accept func()) {
	filters, _ := ctx.Value(grains.Filters{}).(func(actor.ReceiveFunc) actor.ReceiveFunc)
	if filters == nil || arrival != commit.Keyed {
		accept()
		return
	}
	d.steps.handle(ctx, d.newRequest(ctx, commit.Request), func(ctx actor.Context) {
		acceptOnce := sync.OnceFunc(accept) // immediately, in case a filter panics at the nil reply
		filters(func(actor.Context) { acceptOnce() })(ctx)
	})
}
