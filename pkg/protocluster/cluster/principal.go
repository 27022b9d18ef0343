package cluster

import (
	"context"
	"maps"

	"github.com/protocluster/workshop/pkg/protocluster/internal/grains"
)

// ContextWithPrincipal returns a context whose calls are made on behalf of principal, such as the ID
// of a signed-in user. Handlers read it with [PrincipalOf], and their own calls pass it on. The
// principal must be valid UTF-8, and "" means none.
//
// An idempotency key that is used with the context belongs to the principal, so no other caller can get
// the stored reply by repeating the key. The keys that handlers choose for their own calls belong to
// nobody, because they identify the service's work, whoever caused it.
//
// The gateway does this for the callers that its authenticator accepts. Use it in tests, and in your own
// HTTP handlers after authenticating the caller.
func ContextWithPrincipal(ctx context.Context, principal string) context.Context {
	return context.WithValue(ctx, grains.PrincipalKey{}, grains.Principal{Name: principal})
}

// PrincipalOf returns the principal on whose behalf a handler is running, or the one that was set with
// [ContextWithPrincipal]. It returns "" for an anonymous caller, and for posted messages, reminders and
// lifecycle messages. Only code that runs on the cluster's own nodes can set a principal.
func PrincipalOf(ctx context.Context) string { return grains.PrincipalOf(ctx).Name }

// concernsPrincipal reports whether setPrincipal would change c.
func (c *Call) concernsPrincipal(ctx context.Context) bool {
	return c.header != nil && c.Header(grains.PrincipalHeader)+c.Header(grains.KeyScope) != "" || PrincipalOf(ctx) != ""
}

// setPrincipal makes c a call of the principal of ctx. It ignores the headers that c has for one, because
// an application may copy them from an outside request.
func (c *Call) setPrincipal(ctx context.Context) {
	if !c.concernsPrincipal(ctx) {
		return
	}
	header := make(map[string]string, len(c.headers())+2)
	maps.Copy(header, c.headers())
	delete(header, grains.PrincipalHeader)
	delete(header, grains.KeyScope)
	if p := grains.PrincipalOf(ctx); p.Name != "" {
		if header[grains.PrincipalHeader] = p.Name; !p.Inherited && header[grains.Key] != "" {
			header[grains.KeyScope] = p.Name
		}
	}
	c.header = &header
}
