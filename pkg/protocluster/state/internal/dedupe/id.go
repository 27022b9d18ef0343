package dedupe

import (
	"context"
	"fmt"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/digest"
)

// This file gives each message an ID that stays the same when it is retried, which a handler can pass to an external system. A posted
// message brings its own. That of a request is a hash of its idempotency key. Nothing identifies the retry of any other message.

// MessageID implements state.MessageID. The ID of a request must not change between releases, because an external system
// may have received it before an upgrade. The function ownID returns the ID of a reminder, and "" for any other message.
func MessageID(ctx context.Context, ownID func(message any) string) string {
	handler, ok := actor.FromContext(ctx)
	if !ok {
		return ""
	}
	if posted := handler.Header(grains.MessageID); posted != "" {
		return posted
	}
	if grains.InFilter(ctx) { // filters take a call with an ID for a posted one
		return ""
	}
	if own := ownID(handler.Message()); own != "" {
		return own
	}

	id, virtual := cluster.IdentityOf(handler)
	if !virtual || handler.Header(grains.Key) == "" {
		return digest.Of([]byte(handler.System().Internal(hooks.Key{}).DeliveryID(handler)))
	}
	key, alias := KeysOf(handler.Envelope().Meta.Header) // both include the key's principal
	if alias != "" && len(alias) < len(key) {
		key = alias
	}
	var content string // a key without a stored answer can be used for another request, which is another operation
	if r, ok := ctx.Value(requestContextKey{}).(*KeyedRequest); ok {
		content = digest.Canonical(r.row.Request)
	}
	return digest.Of(fmt.Appendf(nil, "%q %q %q %s", id.Kind, id.Identity, content, key))
}
