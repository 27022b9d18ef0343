package cluster

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// Call is one call of a virtual actor: what Do makes, options change and filters see.
type Call struct {
	ID      Identity
	Message any
	// Method is which method of the virtual actor is called, "" if the message says that
	// alone. Package grain has virtual actors with methods.
	Method string
	// Idempotent allows to send the message again although it may have been
	// executed.
	Idempotent bool
	// OneWay says that nobody waits for a reply: it is a Send.
	OneWay bool
	// Tries is how often it was tried. An outgoing filter finds it when next has returned.
	Tries int

	// Pointers, so that calls can be compared.
	header *map[string]string // never changed
	passes *[]string          // headers of the caller's own message; an empty one means all

	carrier any // delivered in place of Message if not nil; see node.unwrap
}

// Header returns what goes with the message under key, or "". The handler reads it by
// actor.Context.Header.
func (c *Call) Header(key string) string { return c.headers()[key] }

// SetHeader has value go with the message under key. Keys that begin with protocluster-
// are the library's.
func (c *Call) SetHeader(key, value string) {
	header := maps.Clone(c.headers()) // others may read the old one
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

// CallOption sets one property of a Call.
type CallOption func(*Call)

// Idempotent sets Call.Idempotent.
func Idempotent() CallOption { return func(c *Call) { c.Idempotent = true } }

// WithHeader calls Call.SetHeader.
func WithHeader(key, value string) CallOption {
	return func(c *Call) { c.SetHeader(key, value) }
}

// PassHeaders has a call by a handler, which is made with its Context, carry what the
// message has in its header that the handler has got: under those keys, or if there
// are none, all of it. What the call has under the same key wins.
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

// pass does what PassHeaders asked for.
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

// Send is the method Send with options.
func Send(ctx context.Context, c *Cluster, id Identity, message any, opts ...CallOption) error {
	call := newCall(ctx, id, message, opts)
	call.OneWay = true
	_, err := c.Do(ctx, call)
	return err
}

// Do makes call, as Request does, or Send if it is OneWay. It neither keeps nor changes
// call, but Message must not be modified after that.
func (c *Cluster) Do(ctx context.Context, call *Call) (reply any, err error) {
	return c.do(ctx, nil, call)
}

// do is Do, which has entered n, or is to enter. It is for a call what request is for a
// message.
func (c *Cluster) do(ctx context.Context, n *node, call *Call) (reply any, err error) {
	if n == nil {
		if n, err = c.enter(); err != nil {
			return nil, err
		}
	}
	began := n.activations.began.Add(time.Since(n.activations.began))
	defer n.calls.Leave()
	var pid *actor.PID
	if !call.OneWay && call.passes == nil && (call.header == nil || n.config.checkHeader(call) == nil) {
		pid = n.near(call.ID)
	}
	if pid != nil {
		meta := actor.Meta{Header: call.headers(), Method: call.Method}
		if reply, err = n.system.AskWith(ctx, n.until(ctx, began), pid, call.Message, &meta); err == nil {
			n.stats.calls.known(call.ID.Kind, time.Since(began))
			return reply, nil
		}
		n.stats.hits.Add(1)
	}
	return n.callAgain(ctx, call, began, pid, err)
}

// callAgain is where do goes on after a try with pid that came to err, unless pid is nil.
func (n *node) callAgain(ctx context.Context, call *Call, began time.Time, pid *actor.PID, err error) (any, error) {
	own := *call
	return n.throughFilters(ctx, &own, began, pid, err)
}

// throughFilters makes call, which is its own, through the filters. There was a try with pid that
// came to err, unless pid is nil.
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

// deliver makes call after the filters.
func (n *node) deliver(ctx context.Context, call *Call, began time.Time, pid *actor.PID, err error) (reply any, why error) {
	call.pass(ctx)
	d := newDelivery(ctx, n, call, began)
	if call.OneWay {
		reply, why = d.send(ctx)
	} else {
		reply, why = d.ask(ctx, pid, err)
	}
	call.Tries = d.failed.Tries
	if why == nil {
		call.Tries++
	}
	return reply, why
}
