package grain

import (
	"context"
	"fmt"

	"github.com/protocluster/workshop/pkg/protocluster/internal/grains"
)

// A PostOption configures a posted call. Package state provides the options, such as
// state.After.
type PostOption = grains.PostOption

// Post adds a call of a unary method to the outbox of the calling actor, like state.Post.
// It is called by generated code.
//
// The call is delivered if and only if the current handler's changes are saved, and its
// reply is discarded. Post returns an error only if ctx does not belong to a handler of a
// kind with persistent state.
func Post(ctx context.Context, c Client, m Method, request any, opts ...PostOption) error {
	outbox, ok := ctx.Value(grains.StateKey{}).(grains.Outbox)
	if !ok {
		return fmt.Errorf("grain: cannot post %s to %s without an outbox; pass the context of a handler whose kind uses state.Keep",
			m.Name, c.id)
	}
	p := grains.Post{Kind: c.id.Kind, Identity: c.id.Identity, Method: m.Name, Message: request}
	for _, opt := range opts {
		if opt != nil {
			opt(&p)
		}
	}
	outbox.Post(ctx, p)
	return nil
}
