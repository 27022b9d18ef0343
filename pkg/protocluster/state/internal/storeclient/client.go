package storeclient

import (
	"context"
	"errors"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/admission"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
)

// This file makes the store calls of one identity. Each call is counted in the member's queue of reads or writes, from which package
// admission detects overload. While a call waits, its actor yields, which lets another worker run the other actors.

// WarnEvery is the minimum interval between two warnings about the same problem.
const WarnEvery = 10 * time.Second

// A Client calls the store on behalf of one identity, with retries, and logs its problems.
type Client struct {
	*Backend

	id cluster.Identity

	// These are nil for a query, which neither retries nor logs.
	node   *cluster.Cluster
	queues *admission.Store
	types  *remote.Types // kept here because a node that is closed has no Remote, while its handlers may still run
	onRead func(began time.Time)
}

// ForActor returns the client of the virtual actor of ctx. Unless onRead is nil, the client calls it after each read.
func (b *Backend) ForActor(ctx actor.Context, onRead func(began time.Time)) (Client, error) {
	id, ok := cluster.IdentityOf(ctx)
	if !ok {
		return Client{}, errors.New("state: only virtual actors can have persistent state; register the kind with cluster.WithKinds")
	}
	if err := CheckIdentity(id); err != nil {
		return Client{}, err
	}
	node := cluster.FromContext(ctx)
	transport := node.Remote()
	if transport == nil {
		return Client{}, actor.ErrStopped // the node has been closed
	}
	queues := ctx.System().Internal(hooks.Key{}).Store(ctx)
	return Client{Backend: b, id: id, node: node, queues: queues, types: transport.Types(), onRead: onRead}, nil
}

// ForQuery returns a client that reads id without activating it.
func ForQuery(store driver.Store, id cluster.Identity) *Client {
	return &Client{Backend: &Backend{Store: store}, id: id}
}

// ID returns the identity.
func (c *Client) ID() cluster.Identity { return c.id }

// Node returns the member that hosts the identity.
func (c *Client) Node() *cluster.Cluster { return c.node }

// Now returns the time by which that member writes and judges stored times.
func (c *Client) Now() time.Time { return inspect.Of(c.node).Now() }

// Types returns the member's encoding of messages, which is also used to store them.
func (c *Client) Types() *remote.Types { return c.types }

// Queues returns the measurements of all calls that the member makes to the store.
func (c *Client) Queues() *admission.Store { return c.queues }

// Read calls f, which reads from the store, with retries. See also [UntilAnswered].
func (c *Client) Read(ctx context.Context, f func(ctx context.Context) error) error {
	if c.node == nil {
		return wire.StoreError(f(ctx))
	}
	if c.onRead != nil {
		defer c.onRead(time.Now())
	}
	if ctx.Value(untilAnsweredKey{}) != nil {
		return c.retryUntilAnswered(ctx, Pacing{}, withRetries(), f)
	}
	return c.call(ctx, &c.queues.Reads, withRetries(), f)
}

// UntilAnswered returns a context in which [Client.Read] keeps retrying until the store answers. It is for the reads of a message without
// a caller, whose save is retried in the same way.
func UntilAnswered(ctx context.Context) context.Context {
	return context.WithValue(ctx, untilAnsweredKey{}, true)
}

type untilAnsweredKey struct{}

// Write calls f, which writes to the store, with retries.
func (c *Client) Write(ctx context.Context, f func(ctx context.Context) error) error {
	return c.call(ctx, &c.queues.Writes, withRetries(), f)
}

// WriteOnce is like Write, but makes a single attempt.
func (c *Client) WriteOnce(ctx context.Context, f func(ctx context.Context) error) error {
	return c.call(ctx, &c.queues.Writes, singleAttempt(), f)
}

// A retryPolicy selects the attempts that a call makes.
type retryPolicy struct {
	timeout time.Duration // of each attempt
	retries bool          // until Timeout has passed
}

func singleAttempt() retryPolicy { return retryPolicy{timeout: AttemptTimeout} }

func withRetries() retryPolicy { return retryPolicy{timeout: AttemptTimeout, retries: true} }

func withLongAttempts() retryPolicy { return retryPolicy{timeout: Timeout, retries: true} }

// call calls f, and counts it in the queue q. Another worker runs the other actors meanwhile.
func (c *Client) call(ctx context.Context, q *admission.Calls, p retryPolicy, f func(ctx context.Context) error) error {
	defer c.node.System().Internal(hooks.Key{}).Yield(ctx)()
	observed := func(ctx context.Context) error {
		began := time.Now()
		err := f(ctx)
		if err == nil {
			c.recordLatency(q, time.Since(began))
		}
		c.observe(err)
		return err
	}

	ctx = context.WithoutCancel(ctx)
	if p.retries {
		return wire.StoreError(retry(ctx, q, p.timeout, observed))
	}
	return wire.StoreError(attempt(ctx, q, attemptTimeouts{perAttempt: p.timeout, remaining: p.timeout}, observed))
}

// observe records the result of an attempt, and logs a failure.
func (c *Client) observe(err error) {
	c.health.observe(Observe(c.node, err))
	if err != nil && !errors.Is(err, driver.ErrStale) && !errors.Is(err, driver.ErrDuplicate) {
		c.Warn("state: store call failed; requests that need the store are delayed or failing", "error", err)
	}
}

// recordLatency records how long a successful attempt in the queue q took.
func (c *Client) recordLatency(q *admission.Calls, took time.Duration) {
	if q == &c.queues.Reads {
		c.health.readTook.Store(int64(took))
		return
	}
	c.health.writeTook.Store(int64(took))
	c.queues.SaveLimiter.Served(took)
}

// Warn logs a warning, unless the kind has logged one within the last WarnEvery.
func (c *Client) Warn(text string, args ...any) {
	if c.node != nil && c.warned.Allow(WarnEvery) {
		c.node.System().Logger().Warn(text, append(args, "kind", c.id.Kind)...)
	}
}

// FindReply returns the reply that is stored under key, even if it has expired, or the zero Reply.
func (c *Client) FindReply(ctx context.Context, key string) (found driver.Reply, err error) {
	err = c.Read(ctx, func(ctx context.Context) (err error) {
		found, err = c.Store.FindReply(ctx, c.id, key)
		return err
	})
	return found, err
}

// Query calls read, which reads the store for a query that a handler may be making.
func Query[T any](ctx context.Context, read func() ([]T, error)) ([]T, error) {
	if handler, ok := actor.FromContext(ctx); ok {
		defer handler.System().Internal(hooks.Key{}).Yield(ctx)()
	}
	results, err := read()
	if calls := grains.CallsOf(ctx); err != nil && calls != nil { // a handler that passes the error on must run again for a retry
		const repeatable = true
		calls.Ended(actor.ErrNotDelivered, repeatable)
	}
	return results, wire.StoreError(err)
}

// maxConcurrentReads is the number of identities that are read at a time. A store may combine those calls.
const maxConcurrentReads = 64

// ReadEach calls read with each number below n, and returns the first error. After an error, it may skip some higher numbers.
func ReadEach(n int, read func(i int) error) error {
	return background.Each(n, maxConcurrentReads, read)
}

// TryEach is like [ReadEach] for a caller that can do without some of the results. It makes every read, and ignores their errors.
func TryEach(n int, read func(i int) error) {
	_ = ReadEach(n, func(i int) error {
		_ = read(i)
		return nil
	})
}
