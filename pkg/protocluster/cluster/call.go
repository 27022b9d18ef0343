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

// do is the entry point of every call. If the caller has already called c.enter, n is the
// node it returned. Otherwise n is nil, and c.enter is called here.
//
// The fast path, where the PID is cached, keeps no retry state on the stack. With many
// concurrent callers, their stacks would not fit in the CPU cache.
func (c *Cluster) do(ctx context.Context, n *node, call *Call) (reply any, err error) {
	if n == nil {
		if n, err = c.enter(); err != nil {
			return nil, err
		}
	}
	began := n.activations.began.Add(time.Since(n.activations.began)) // cheaper than time.Now, which reads two clocks
	defer n.calls.Leave()
	var pid *actor.PID
	keyed := !call.Idempotent && n.keys.kind(call.ID.Kind) != nil // only the general path adds idempotency keys
	if !keyed && !call.OneWay && n.outgoing == nil && call.passes == nil && (call.header == nil || n.config.checkHeader(call) == nil) {
		pid = n.known(call.ID)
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
	own := new(*call)
	if n.outgoing != nil && !skipsOutgoing(own.Message) {
		return n.filter(ctx, own)
	}
	return n.deliver(ctx, own, began, pid, err)
}

// filter passes call through the outgoing filters, the last of which delivers it.
func (n *node) filter(ctx context.Context, call *Call) (any, error) {
	call.pass(ctx)
	if err := n.unwrap(call); err != nil {
		return nil, err
	}
	return n.outgoing(ctx, call)
}

// deliver is the general path. If the fast path has failed, tried is the PID that it used
// and cause is its error.
func (n *node) deliver(ctx context.Context, call *Call, began time.Time, tried *actor.PID, cause error) (reply any, err error) {
	call.pass(ctx)
	d := newDelivery(ctx, n, call, began)
	if !call.OneWay && !isTick(call.Message) {
		defer n.stats.calls.end(call.ID.Kind, began, &err)
	}
	if tried != nil {
		err = d.fail(ctx, tried, cause)
	}
	if call.OneWay {
		reply, err = d.send(ctx)
	} else if err == nil {
		reply, err = d.ask(ctx)
	}
	if call.Tries = d.failed.Tries; err == nil {
		call.Tries++
	}
	return reply, err
}
