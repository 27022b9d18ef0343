package state

import (
	"context"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/dedupe"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/persistence"
)

// A PostOption configures a message sent with [Post] or a generated client's Post methods.
type PostOption = grains.PostOption

// After delays a posted message by d. The message may arrive about a second late, and is not
// ordered relative to other messages. By default, or if d is not positive, there is no delay.
func After(d time.Duration) PostOption { return func(p *grains.Post) { p.Delay = d } }

// Post sends message to the virtual actor to, through the transactional outbox. The message
// is saved together with the current actor's other changes, so it is sent if and only if they
// are committed. It is deleted in the transaction that saves the receiver's changes, so it
// changes the receiver's stored state exactly once. Undelayed messages from one sender to one
// receiver arrive in order. A message is done once its handler and continuations have returned.
//
// If one of them panics or responds with an error, its changes are discarded and the message is
// retried with backoff. After a week, or as [WithRetries] says, it is parked until an operator retries or
// drops it. An error that is marked [Final] deletes the message instead. Other replies are ignored.
// A message that fails or is interrupted after it has saved changes, through [Save] or before a
// continuation, is parked immediately.
//
// The receiver must keep its state in the same database, and the post fails if it is known not to. The message must have a type that can be
// sent to another node, and at most 1 MiB when encoded. If it cannot be posted, the caller receives
// an error regardless of the handler's reply. Post panics if ctx is not derived from a handler's context,
// and so do [Remind], [Forget], [Raise] and [Erase].
//
// To call a typed grain, use the Post methods of its generated client instead.
func Post(ctx context.Context, to cluster.Identity, message any, opts ...PostOption) {
	p := grains.Post{Kind: to.Kind, Identity: to.Identity, Message: message}
	for _, opt := range opts {
		if opt != nil {
			opt(&p)
		}
	}
	persistence.Post(ctx, p)
}

// MessageID returns an ID for the call that is being handled. It stays the same when the call is retried, and differs between
// calls, so it can serve as an idempotency key for an external system.
//
// A posted message, scheduled call or [Reminder] has its own ID. That of a direct call is derived from its idempotency key, the key's
// principal, the identity and the request, so it also covers a caller's repeats. Any other message gets a random ID each time that it
// is delivered. With [Durable], that is only a one-way message, or a call that is marked idempotent.
//
// The ID is never empty in a handler. In a filter, only a posted message or scheduled call has one.
func MessageID(ctx context.Context) string { return dedupe.MessageID(ctx, reminderID) }
