package gateway

import (
	"context"
	"strings"
	"unicode/utf8"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
)

// idempotencyKey is the metadata key for a call's idempotency key.
const idempotencyKey = "idempotency-key"

// WithRequiredKeys rejects a call that could change a grain unless it has an idempotency key, so that no caller can
// retry unsafely. That covers the unary methods without an idempotency_level, and the routes that make a call
// that is not idempotent. The code is InvalidArgument. By default, a key is optional.
func WithRequiredKeys() Option { return func(g *gateway) { g.requiresKeys = true } }

const keyAdvice = "send a random value in the header Idempotency-Key, and the same one with each retry"

func errKeyRequired() error {
	return status.Error(codes.InvalidArgument, "gateway: this call needs an idempotency key; "+keyAdvice)
}

// keyOptions returns the options that pass on the idempotency key in the call's metadata.
//
// The key is passed as the caller spelled it, with its other spelling as an alias. Stored keys have
// either spelling, so normalizing it could execute a retry twice.
func (m *method) keyOptions(ctx context.Context) ([]cluster.CallOption, error) {
	keys := metadata.ValueFromIncomingContext(ctx, idempotencyKey)
	if len(keys) == 0 && m.requiresKeys && !m.Idempotent {
		return nil, errKeyRequired()
	} else if len(keys) == 0 {
		return nil, nil
	}
	key := keys[0]
	if len(keys) > 1 || key == "" || key == `""` || !utf8.ValidString(key) {
		return nil, status.Errorf(codes.InvalidArgument, "gateway: metadata %s must have one nonempty UTF-8 value", idempotencyKey)
	}
	if m.Idempotent && strings.HasPrefix(key, grains.AutomaticKey) { // storing the reply would gain nothing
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
