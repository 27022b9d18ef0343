package cluster

import (
	"cmp"
	"context"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// ClusterConfig is Proto.Actor's name for [Config].
type ClusterConfig = Config

// ClusterIdentity is Proto.Actor's name for [Identity].
type ClusterIdentity = Identity

// NewClusterIdentity returns the [Identity] with the given kind and name.
func NewClusterIdentity(kind, identity string) Identity { return Identity{kind, identity} }

// WithClusterKind returns a copy of c that also hosts the named kind.
func (c *Config) WithClusterKind(name string, props *actor.Props) *Config {
	return c.With(WithKinds(NewKind(name, props)))
}

// StartMember calls [Cluster.Join] with a timeout of 30 seconds. The timeout extends to
// about 90 seconds if all previous members are unresponsive and the node must wait before
// it can replace them. A failure is logged as well as returned.
func (c *Cluster) StartMember() error { return c.logStartFailure("StartMember", c.joinWithTakeover()) }

// StartClient calls [Cluster.Connect] with a timeout of 30 seconds. A failure is logged
// as well as returned.
func (c *Cluster) StartClient() error {
	return c.logStartFailure("StartClient", withStartTimeout(c.Connect))
}

// Shutdown calls [Cluster.Leave] with a timeout of 30 seconds if graceful is true, and
// [Cluster.Close] otherwise.
func (c *Cluster) Shutdown(graceful bool) error {
	if !graceful {
		return c.Close()
	}
	return withStartTimeout(c.Leave)
}

func withStartTimeout(do func(ctx context.Context) error) error {
	ctx, cancel := context.WithTimeout(context.Background(), startTimeout)
	defer cancel()
	return do(ctx)
}

// Root returns the actor system, which takes the place of Proto.Actor's root context.
func (c *Cluster) Root() *actor.System { return c.system.Root }

// Get is like [Cluster.Locate], but logs any error and returns nil.
func (c *Cluster) Get(kind, identity string) *actor.PID {
	pid, err := c.Locate(context.Background(), NewClusterIdentity(kind, identity))
	if err != nil {
		c.system.Logger().Warn("cluster: Get failed", "error", err)
	}
	return pid
}

// RequestFuture is like [Cluster.Request], but returns a future instead of blocking. A
// timeout of zero means [Config.RequestTimeout]. Concurrent requests may arrive in any
// order. To preserve order, wait for each reply before sending the next request.
func (c *Cluster) RequestFuture(id Identity, message any, timeout time.Duration) *actor.Future {
	f := c.system.NewFuture(0) // the request times out by itself, with a more informative error
	n, err := c.enter()
	if err != nil {
		f.Fail(err)
		return f
	}
	if n.tasks.Go("request", func(ctx context.Context) {
		ctx, cancel := context.WithTimeout(ctx, cmp.Or(timeout, c.config.requestTimeout()))
		defer cancel()
		if reply, err := c.do(ctx, n, &Call{ID: id, Message: message}); err != nil {
			f.Fail(err)
		} else {
			f.Complete(reply)
		}
	}) == nil {
		n.calls.Leave()
		f.Fail(ErrClosed)
	}
	return f
}
