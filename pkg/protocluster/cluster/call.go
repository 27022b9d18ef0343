package cluster

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
)

// A Call describes one call to a virtual actor. A [CallOption] modifies it, a [Filter]
// can inspect or change it, and [Cluster.Do] performs it.
type Call struct {
	ID      Identity
	Message any
	// Method names the method being called on a typed grain (see package grain). It is
	// empty if the message alone determines the operation.
	Method string
	// Idempotent allows the call to be retried even if it may already have been executed.
	Idempotent bool
	// OneWay is true if the caller does not wait for a reply, as with [Send].
	OneWay bool
	// Tries is the number of attempts made. An outgoing filter can read it after next
	// returns.
	Tries int

	// These are pointers so that Call is comparable.
	header        *map[string]string // the map is never modified
	headersToPass *[]string          // keys to copy from the caller's current message; "" means all

	carrier any  // delivered in place of Message if not nil; see node.unwrap
	noWait  bool // a one-way call fails instead of waiting
	resumed bool // it has already waited for a save; see internals.Resume

	onPrepared *func(ctx context.Context, ready *Call) error // takes the call in place of its delivery; see internals.Prepare
}

// Header returns the value of the header key, or "" if it is not set. The handler reads
// headers with [actor.Context.Header].
func (c *Call) Header(key string) string { return c.headers()[key] }

// SetHeader sets the header key to value. Keys that begin with "protocluster-" are
// reserved for the library.
func (c *Call) SetHeader(key, value string) {
	header := maps.Clone(c.headers()) // the old map may be shared
	if header == nil {
		header = make(map[string]string, 1)
	}
	header[key] = value
	c.header = &header
}

func (c *Call) headers() map[string]string {
	if c.header == nil {
		return nil
	}
	return *c.header
}

// A CallOption configures a [Call].
type CallOption func(*Call)

// Idempotent marks a call as safe to execute more than once, so that it is also retried
// when its outcome is unknown.
func Idempotent() CallOption { return func(c *Call) { c.Idempotent = true } }

// WithIdempotencyKey identifies a request, so that repeating it has no further effect and
// returns the first reply. The key must be nonempty UTF-8, and unique among the requests to
// one identity. Using it for a different request fails with [ErrKeyReused].
//
// A kind that deduplicates gets a generated key by default, which covers the retries within one
// call. Supply your own key to cover repeated calls too.
//
// The kind must use state.Durable or state.Deduplicate. A request to another kind, or a one-way
// message, fails with [actor.ErrPermanent] without being sent, unless it is marked [Idempotent].
func WithIdempotencyKey(key string) CallOption { return WithHeader(grains.Key, key) }

// reliesOnKey reports whether the caller has chosen a key for c, without which a repeat could take effect twice.
func (c *Call) reliesOnKey() bool {
	key := c.Header(grains.Key)
	chosen := key != "" && c.Header(grains.Generated) == "" && !strings.HasPrefix(key, grains.AutomaticKey)
	return chosen && !c.Idempotent
}

// ErrKeyReused is the reply to a request whose idempotency key was already used for a
// different request. The handler did not run.
var ErrKeyReused = grains.ErrKeyReused

// WithHeader sets a header on the call, like [Call.SetHeader].
func WithHeader(key, value string) CallOption {
	return func(c *Call) { c.SetHeader(key, value) }
}

// PassHeaders copies headers from the message being handled to the outgoing call, which
// must be made with the handler's context. With no keys, it copies all headers. A header
// set on the call itself takes precedence.
func PassHeaders(keys ...string) CallOption {
	return func(c *Call) {
		if len(keys) == 0 {
			keys = []string{""}
		}
		if c.headersToPass != nil {
			keys = slices.Concat(*c.headersToPass, keys)
		}
		c.headersToPass = &keys
	}
}

func newCall(ctx context.Context, id Identity, message any, opts []CallOption) *Call {
	c := &Call{ID: id, Message: message}
	for _, opt := range opts {
		if opt != nil {
			opt(c)
		}
	}
	c.copyPassedHeaders(ctx)
	return c
}

// copyPassedHeaders copies the headers selected by PassHeaders.
func (c *Call) copyPassedHeaders(ctx context.Context) {
	if c.headersToPass == nil {
		return
	}
	passes := *c.headersToPass
	c.headersToPass = nil
	from, ok := actor.FromContext(ctx)
	if !ok || from.Envelope().Meta == nil {
		return
	}
	header := maps.Clone(c.headers())
	if header == nil {
		header = map[string]string{}
	}
	for key, value := range from.Envelope().Meta.Header {
		_, has := header[key]
		if !has && !strings.HasPrefix(key, "protocluster-") && (slices.Contains(passes, key) || slices.Contains(passes, "")) {
			header[key] = value
		}
	}
	c.header = &header
}
