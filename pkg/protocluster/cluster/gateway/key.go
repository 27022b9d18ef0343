package gateway

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"strings"
	"sync"
	"unicode/utf8"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/grains"
)

// idempotencyKey is the metadata key for a call's idempotency key.
const idempotencyKey = "idempotency-key"

// WithRequiredKeys rejects a call that could change a grain unless it has an idempotency key, so that no caller can
// retry unsafely. That covers the unary methods without an idempotency_level, and the calls of such methods that a route
// makes. The code is InvalidArgument. By default, a key is optional.
func WithRequiredKeys() Option { return func(g *gateway) { g.requiresKeys = true } }

func errKeyRequired() error {
	return status.Error(codes.InvalidArgument, "gateway: this call needs an idempotency key; "+
		"send a random value in the header Idempotency-Key, and the same one with each retry")
}

// keyIn returns the idempotency key in the call's metadata, or "" if there is none.
func keyIn(ctx context.Context) (string, error) {
	keys := metadata.ValueFromIncomingContext(ctx, idempotencyKey)
	if len(keys) == 0 {
		return "", nil
	}
	key := keys[0]
	if len(keys) > 1 || key == "" || key == `""` || !utf8.ValidString(key) {
		return "", status.Errorf(codes.InvalidArgument, "gateway: metadata %s must have one nonempty UTF-8 value", idempotencyKey)
	}
	return key, nil
}

// withRouteKeys returns the context for a route, whose calls get their keys from that of its request.
func (g *gateway) withRouteKeys(ctx context.Context) (context.Context, error) {
	key, err := keyIn(ctx)
	if err != nil || key == "" && !g.requiresKeys {
		return ctx, err
	}
	if bare, quoted := unquote(key); quoted {
		key = bare
	}
	keys := &routeKeys{key: key, principal: cluster.PrincipalOf(ctx)}
	return context.WithValue(ctx, grains.RouteKeysKey{}, grains.RouteKeys(keys.next)), nil
}

// routeKeys derives the keys for the calls of one request to a route. A method of a grain always gets the same key, so it
// takes effect at most once, whatever the route and its retries send. A second call would be lost, so it is refused.
type routeKeys struct {
	key       string // of the request; empty if it has none
	principal string // the route may make its calls for another one

	called sync.Map // the set of each grains.NestedCall that is in progress or has succeeded
}

// next implements grains.RouteKeys.
func (r *routeKeys) next(c grains.NestedCall) (key string, release func(), err error) {
	if r.key == "" {
		return "", nil, errKeyRequired()
	}
	if _, again := r.called.LoadOrStore(c, nil); again {
		return "", nil, status.Errorf(codes.Internal, "gateway: the route calls %s of one grain twice, but Idempotency-Key covers one call; "+
			"give each call a key of its own with cluster.WithIdempotencyKey", cmp.Or(c.Method, "the handler"))
	}
	sum := sha256.Sum256(fmt.Appendf(nil, "%q %q %q", r.principal, r.key, c.Method))
	return fmt.Sprintf("route-%x", sum), func() { r.called.Delete(c) }, nil
}

// keyOptions returns the options that pass on the idempotency key in the call's metadata.
//
// The key is passed as the caller spelled it, with its other spelling as an alias. Normalizing it
// would execute a retry twice if only one attempt went through an earlier release, which doesn't.
func (m *method) keyOptions(ctx context.Context) ([]cluster.CallOption, error) {
	key, err := keyIn(ctx)
	switch {
	case err != nil:
		return nil, err
	case key == "" && m.requiresKeys && !m.Idempotent:
		return nil, errKeyRequired()
	case key == "", m.Idempotent && strings.HasPrefix(key, grains.AutomaticKey): // storing the reply would gain nothing
		return nil, nil
	}
	opts := []cluster.CallOption{cluster.WithIdempotencyKey(key)}
	if alias := otherSpelling(key); alias != "" {
		opts = append(opts, cluster.WithHeader(grains.KeyAlias, alias))
	}
	return opts, nil
}

// otherSpelling returns the bare form of a quoted key, or the quoted form of a bare one. It
// returns "" if there is none.
func otherSpelling(key string) string {
	bare, quoted := unquote(key)
	if !quoted {
		return quote(key)
	}
	if _, again := unquote(bare); again { // as a header value, bare stands for a different key
		return ""
	}
	return bare
}

// quote returns s as a structured-field string (RFC 9651, section 3.3.3), which is how the IETF
// draft of the Idempotency-Key header spells a key. It returns "" unless s is printable ASCII.
func quote(s string) string {
	quoted := append(make([]byte, 0, len(s)+2), '"')
	for _, c := range []byte(s) {
		switch {
		case c < ' ' || c > '~':
			return ""
		case c == '"' || c == '\\':
			quoted = append(quoted, '\\')
		}
		quoted = append(quoted, c)
	}
	return string(append(quoted, '"'))
}

// unquote is the inverse of quote. It reports whether s is a valid structured-field string.
func unquote(s string) (string, bool) {
	if !strings.HasPrefix(s, `"`) {
		return "", false
	}
	var bare []byte
	for i := 1; i < len(s)-1; i++ {
		if s[i] == '\\' {
			i++
		}
		bare = append(bare, s[i])
	}
	return string(bare), quote(string(bare)) == s
}
