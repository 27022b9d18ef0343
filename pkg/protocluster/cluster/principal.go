package cluster

import (
	"context"
	"maps"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
)

// ContextWithPrincipal returns a context whose calls are made on behalf of principal, such as the ID
// of a signed-in user. Handlers read it with [PrincipalOf], and their own calls pass it on. The
// principal must be valid UTF-8, and "" stands for an anonymous caller.
//
// An idempotency key that is used with the context belongs to the principal, so no other caller can get
// the stored reply by repeating the key. Anonymous callers share theirs. The keys that handlers choose
// for their own calls belong to the service, whichever principal caused the work.
//
// The gateway does this for the callers that its authenticator accepts. Use it in tests, and in your own
// HTTP handlers after authenticating the caller.
func ContextWithPrincipal(ctx context.Context, principal string) context.Context {
	return context.WithValue(ctx, grains.PrincipalKey{}, principal)
}

// PrincipalOf returns the principal on whose behalf a handler is running, or the one that was set with
// [ContextWithPrincipal]. It returns "" for an anonymous caller, and for posted messages, reminders and
// lifecycle messages. Only code that runs on the cluster's own nodes can set a principal.
func PrincipalOf(ctx context.Context) string {
	principal, _ := ctx.Value(grains.PrincipalKey{}).(string)
	return principal
}

// concernsPrincipal reports whether setPrincipal could change c.
func (c *Call) concernsPrincipal(ctx context.Context) bool {
	claimsOrigin := c.header != nil && c.Header(grains.PrincipalHeader)+c.Header(grains.KeyScope)+c.Header(grains.MessageID) != ""
	return claimsOrigin || ctx.Value(grains.PrincipalKey{}) != nil
}

// setPrincipal makes c a call of the principal of ctx. It ignores the headers that c has for one, because
// an application may copy them from an outside request.
func (c *Call) setPrincipal(ctx context.Context) {
	if !c.concernsPrincipal(ctx) {
		return
	}
	header := make(map[string]string, len(c.headers())+2)
	maps.Copy(header, c.headers())
	header[grains.PrincipalHeader], header[grains.KeyScope] = PrincipalOf(ctx), c.keyScope(ctx)
	for _, name := range [...]string{grains.PrincipalHeader, grains.KeyScope} {
		if header[name] == "" {
			delete(header, name)
		}
	}
	if ctx.Value(grains.ImitatesPost{}) == nil {
		delete(header, grains.MessageID) // filters trust a posted call in place of a principal
	}
	c.header = &header
}

// keyScope returns the scope of c's idempotency key, or "" if it has none.
func (c *Call) keyScope(ctx context.Context) string {
	key, scope := c.Header(grains.Key), c.Header(grains.KeyScope)
	switch handler, nested := actor.FromContext(ctx); {
	case key == "":
	case nested && key == handler.Header(grains.Key) && scope == handler.Header(grains.KeyScope):
		return scope // an incoming filter passes its own Call on
	case !nested && ctx.Value(grains.PrincipalKey{}) != nil:
		return "@" + PrincipalOf(ctx)
	}
	return ""
}
