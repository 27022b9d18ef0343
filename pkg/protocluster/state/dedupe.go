package state

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/grains"
)

// generatedGrace is how long a generated key is kept after its request's deadline. It allows
// for clock skew and for attempts that were delayed in the network.
const generatedGrace = time.Minute

// Deduplicate makes a kind execute each request at most once per idempotency key. The reply or
// error is stored in the same transaction as the request's changes, and a repeated request
// receives it without running the handler. Replies are kept for retention; zero means 24 hours.
// The option must follow [Keep] or [KeepJournal], and cannot be combined with Type.Manual.
//
// A duplicate that arrives while the first request is in progress waits for its reply. Using a
// key for a different request fails with [cluster.ErrKeyReused]. Unless the caller passes
// [cluster.WithIdempotencyKey], the cluster generates a key and retries unknown outcomes
// itself. A handler whose changes were not saved runs again, so its effects outside the store
// must be safe to repeat.
//
// Replies must be of types that can be sent to another node. Expired replies are deleted by
// the kind returned by [Reminders].
func Deduplicate(retention time.Duration) cluster.KindOption {
	return keeperOption("Deduplicate", func(kind *cluster.Kind, k *keeper) error {
		if retention < 0 {
			return errors.New("the retention is negative; use 0 for the default of 24 hours")
		}
		k.retention = cmp.Or(retention, 24*time.Hour)
		kind.Props = kind.Props.With(actor.WithValue(grains.Deduplicates{}, true))
		return k.noEffects
	})
}

// lateReply makes the actor save a reply that was sent from outside a step.
type lateReply struct{ grains.Private }

// deduplicate passes a request with a key to the handler, unless it is a duplicate.
func (a *activation) deduplicate(ctx actor.Context, next actor.ReceiveFunc) {
	key := ctx.Header(grains.Key)
	c, current := a.calls.newCall(ctx, key), a.calls.inProgress(key)
	switch {
	case current == nil:
	case current.first.Envelope().Meta == ctx.Envelope().Meta: // the handler stashed it
		current.request = a.currentRequest()
		current.request.call = current
		a.handle(ctx, next)
		return
	case current.Request != c.Request:
		a.answerRepeat(ctx, c, grains.ErrKeyReused)
		return
	default:
		a.filterRepeat(ctx, c, func() { current.duplicates = append(current.duplicates, ctx.Sender()) })
		return
	}
	switch stored, err := a.calls.findReply(ctx, c.Key, a.state.version); {
	case err != nil:
		why := fmt.Errorf("%w: look up the idempotency key: %w", actor.ErrNotDelivered, &saveError{err})
		ctx.System().Send(ctx.Sender(), &actor.RejectedError{Reason: why})
	case stored.Key == "":
		a.calls.begin(c, a.currentRequest())
		a.handle(ctx, next)
	case stored.Request != "" && stored.Request != c.Request:
		a.answerRepeat(ctx, c, grains.ErrKeyReused)
	default:
		a.answerRepeat(ctx, c, decodeReply(a.client.node.Remote().Types(), stored.Payload))
	}
}

// answerRepeat responds to the duplicate c. The reply reveals no unsaved state, so it is not held.
func (a *activation) answerRepeat(ctx actor.Context, c *call, reply any) {
	a.filterRepeat(ctx, c, func() { ctx.System().Send(ctx.Sender(), reply) })
}

// filterRepeat calls accept unless an incoming filter rejects the duplicate c. A duplicate with
// a generated key skips the filters, because it belongs to a call that they have accepted.
func (a *activation) filterRepeat(ctx actor.Context, c *call, accept func()) {
	filters, _ := ctx.Value(grains.Filters{}).(func(actor.ReceiveFunc) actor.ReceiveFunc)
	if filters == nil || c.Request == "" {
		accept()
		return
	}
	a.handle(ctx, func(ctx actor.Context) {
		a.readOnly = true
		accepted := false
		filters(func(actor.Context) { accepted = true })(ctx)
		if accepted {
			accept()
		}
	})
}

// SkipReply implements grains.ReplyStore. It keeps a rejected caller from using up a key. The
// rejection of a generated key is still stored, because an earlier attempt may yet arrive.
func (k *keeper) SkipReply(ctx context.Context) {
	a := of(ctx)
	if a == nil || a.request == nil {
		return
	}
	if c := a.request.call; c != nil && c.Request != "" && !c.begun && len(c.duplicates) == 0 {
		a.request.call = nil
		a.calls.remove(c)
	}
}
