package cluster

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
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
	header *map[string]string // the map is never modified
	passes *[]string          // keys to copy from the caller's current message; "" means all

	carrier any // delivered in place of Message if not nil; see node.unwrap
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
		if c.passes != nil {
			keys = slices.Concat(*c.passes, keys)
		}
		c.passes = &keys
	}
}

func newCall(ctx context.Context, id Identity, message any, opts []CallOption) *Call {
	c := &Call{ID: id, Message: message}
	for _, opt := range opts {
		if opt != nil {
			opt(c)
		}
	}
	c.pass(ctx)
	return c
}

// pass copies the headers selected by PassHeaders.
func (c *Call) pass(ctx context.Context) {
	if c.passes == nil {
		return
	}
	passes := *c.passes
	c.passes = nil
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
		if !has && !strings.HasPrefix(key, "protocluster-") && wanted(passes, key) {
			header[key] = value
		}
	}
	c.header = &header
}

func wanted(passes []string, key string) bool {
	for _, pass := range passes {
		if pass == key || pass == "" {
			return true
		}
	}
	return false
}

// Send is like [Cluster.Send], but accepts options.
func Send(ctx context.Context, c *Cluster, id Identity, message any, opts ...CallOption) error {
	call := newCall(ctx, id, message, opts)
	call.OneWay = true
	_, err := c.Do(ctx, call)
	return err
}

// Do performs call like [Request], or like [Cluster.Send] if call.OneWay is set. It does
// not retain or modify call. The caller must not modify call.Message afterward.
func (c *Cluster) Do(ctx context.Context, call *Call) (reply any, err error) {
	return c.do(ctx, nil, call)
}

// do implements Do. As in request, n is the result of c.enter, or nil if c.enter has not
// been called yet.
func (c *Cluster) do(ctx context.Context, n *node, call *Call) (reply any, err error) {
	if n == nil {
		if n, err = c.enter(); err != nil {
			return nil, err
		}
	}
	began := n.activations.began.Add(time.Since(n.activations.began))
	defer n.calls.Leave()
	var pid *actor.PID
	keyed := !call.Idempotent && n.keys.kind(call.ID.Kind) != nil // only the slow path handles idempotency keys
	if !keyed && !call.OneWay && call.passes == nil && (call.header == nil || n.config.checkHeader(call) == nil) {
		pid = n.fastPathPID(call.ID)
	}
	if pid != nil {
		meta := actor.Meta{Header: call.headers(), Method: call.Method}
		if reply, err = n.system.AskWith(ctx, n.deadline(ctx, began), pid, call.Message, &meta); err == nil {
			if !isTick(call.Message) {
				n.stats.calls.known(call.ID.Kind, time.Since(began))
			}
			return reply, nil
		}
		n.stats.hits.Add(1)
	}
	return n.doSlow(ctx, call, began, pid, err)
}

// doSlow is the slow path of do. If pid is not nil, a first attempt was sent to pid
// and failed with err.
func (n *node) doSlow(ctx context.Context, call *Call, began time.Time, pid *actor.PID, err error) (any, error) {
	own := *call
	return n.throughFilters(ctx, &own, began, pid, err)
}

// throughFilters passes call, which it may modify, through the outgoing filters and
// delivers it. If pid is not nil, a first attempt was sent to pid and failed with err.
func (n *node) throughFilters(ctx context.Context, call *Call, began time.Time, pid *actor.PID, err error) (any, error) {
	call.pass(ctx)
	if n.outgoing != nil && !skipsOutgoing(call.Message) {
		if err := n.unwrap(call); err != nil {
			return nil, err
		}
		return n.outgoing(ctx, call)
	}
	return n.deliver(ctx, call, began, pid, err)
}

// deliver performs call once it has passed the filters.
func (n *node) deliver(ctx context.Context, call *Call, began time.Time, pid *actor.PID, err error) (reply any, cause error) {
	call.pass(ctx)
	d := newDelivery(ctx, n, call, began)
	if call.OneWay {
		reply, cause = d.send(ctx)
	} else {
		reply, cause = d.ask(ctx, pid, err)
	}
	call.Tries = d.failed.Tries
	if cause == nil {
		call.Tries++
	}
	return reply, cause
}
