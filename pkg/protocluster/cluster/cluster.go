package cluster

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/latest"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
)

const (
	// closeTimeout bounds the end of a node, which nobody may cancel.
	closeTimeout = 5 * time.Second
	// leaveTimeout bounds a Leave by a handler whose context has no deadline.
	leaveTimeout = 30 * time.Second
)

// Cluster is one node of a cluster: a member that hosts virtual actors, or a
// client that only talks to them. Its methods may be called concurrently.
type Cluster struct {
	system *actor.System
	config *Config
	view   *latest.Value[*View]
	node   atomic.Pointer[node] // nil unless the node takes part
	stats  counters

	startFailed throttle // limits warnings about StartMember and StartClient

	lifecycle *lifecycle    // of Join, Connect, Leave and Close; closed by Close, or when the end has begun
	done      chan struct{} // closed when the node has left, after these were set

	claimed    *actor.PID // while the system is this node's; as all of these, guarded by the turn
	ended      bool
	unfinished error // what a Leave did not do before the end
	outcome    error // of the end
}

// New returns a node that has not joined yet. What is wrong in config is told
// by Join. The node takes system over: Leave and Close shut it down.
func New(system *actor.System, config *Config) *Cluster {
	if config == nil {
		config = new(Config)
	}
	return &Cluster{system: system, config: config, view: latest.New(new(View)),
		lifecycle: newLifecycle(), done: make(chan struct{})}
}

// System is the actor system that the node is made of.
func (c *Cluster) System() *actor.System { return c.system }

// Remote is how the node talks to others, nil before Join and after Leave.
func (c *Cluster) Remote() *remote.Remote {
	if n := c.node.Load(); n != nil {
		return n.remote
	}
	return nil
}

// View returns the membership as this node knows it now; without members before
// Join.
func (c *Cluster) View() *View {
	view, _ := c.view.Load()
	return view
}

// Views yields the current view and then each newer one, the newest if several
// came meanwhile, until ctx ends or the node has left.
func (c *Cluster) Views(ctx context.Context) iter.Seq[*View] {
	return c.view.All(ctx, c.done)
}

// Join makes the node a member: it listens, announces itself and returns once
// it is up in its own view. Every fault of the configuration is told in one
// error. If ctx ends first, the error says what was missing; whenever Join
// fails, nothing that it began goes on, and it may be called again.
func (c *Cluster) Join(ctx context.Context) error { return c.start(ctx, false) }

// Connect makes the node a client: it sees the members and talks to virtual
// actors but listens nowhere and hosts nothing. It returns once it knows a
// member that is up, and fails as Join does. It connects to all members, so that
// each can send to its actors.
func (c *Cluster) Connect(ctx context.Context) error { return c.start(ctx, true) }

func (c *Cluster) start(ctx context.Context, client bool) error {
	ctx, release, err := c.lifecycle.begin(ctx)
	if err != nil {
		return err
	}
	defer release()
	switch {
	case c.lifecycle.closed():
		return ErrClosed
	case c.node.Load() != nil:
		return ErrJoined
	}
	if err := c.claimSystem(); err != nil {
		return c.failure("join", err, c.config.allFaults())
	}
	n := newNode(ctx, c, client)
	if err := n.start(ctx); err != nil {
		c.node.Store(nil)
		return c.failure("join", err, n.stop(ctx), c.releaseSystem(ctx))
	}
	return nil
}

// Leave takes the node out of the cluster: it tells the others, hands over what
// it hosts, lets every virtual actor finish what is queued and every call of
// this node's user what it waits for, withdraws and shuts the actor system down.
// When ctx ends, it goes on without waiting for others, and returns within
// seconds. Every step is taken even if one before it failed; their errors are
// joined. A second call waits for the first and returns what is known then.
//
// An actor's handler, or one of events, would wait for itself. Called by one, Leave
// returns nil as soon as the others mostly know, which takes a tenth of a second: the
// handler can still respond, and the node leaves when it has returned, until ctx's
// deadline or for 30 s. A Leave or Close by others waits for that, and returns what
// came of it; what went wrong is also logged.
func (c *Cluster) Leave(ctx context.Context) error {
	if c.awaited() {
		c.leaveLater(ctx, true)
		return nil
	}
	return c.leave(ctx, true)
}

// Close is Leave without handing over and without letting anybody finish. It
// cuts a Join or Leave that is under way short.
func (c *Cluster) Close() error {
	c.lifecycle.cutShort()
	ctx := context.Background() //nolint:forbidigo // callers defer a Close, and have no context for it
	if c.awaited() {
		c.leaveLater(ctx, false)
		return nil
	}
	return c.leave(ctx, false)
}

// awaited tells whether the end of the node would wait for the caller: a handler, or
// who is told of an event by a task.
func (c *Cluster) awaited() bool {
	return c.system != nil && c.system.Caller() != nil || background.InTask()
}

// leaveLater has the node leave on a goroutine of its own, which ends with that.
// Whoever leaves next waits for it, as for any other.
func (c *Cluster) leaveLater(ctx context.Context, drain bool) {
	deadline, ok := ctx.Deadline()
	if !ok {
		deadline = time.Now().Add(leaveTimeout)
	}
	ctx, cancel := context.WithDeadline(context.WithoutCancel(ctx), deadline) // the handler ends before
	go func() {
		defer cancel()
		if err := c.leave(ctx, drain); err != nil {
			c.system.Logger().Warn("cluster: the node has left, as a handler told it to, but not well", "error", err)
		}
	}()
	if c.system != nil && c.system.Caller() != nil { // a task would hold up others
		background.Sleep(ctx, forwardFor) // who hears from the handler, and asks again, asks another member
	}
}

func (c *Cluster) leave(ctx context.Context, drain bool) error {
	ctx, release, err := c.lifecycle.begin(ctx)
	if err != nil {
		return err
	}
	defer release()
	if !c.ended {
		c.end(ctx, drain)
	}
	if drain {
		return errors.Join(c.unfinished, c.outcome)
	}
	return c.outcome
}

func (c *Cluster) end(ctx context.Context, drain bool) {
	var stopped error
	if n := c.node.Load(); n != nil {
		if drain {
			c.unfinished = c.failure("leave", n.handOver(ctx))
		}
		c.lifecycle.close()
		c.node.Store(nil)
		stopped = n.stop(ctx)
	}
	c.outcome = c.failure("leave", stopped, c.shutSystemDown(ctx))
	c.lifecycle.close()
	c.ended = true
	close(c.done)
}

// failure joins errors and says what they are about.
func (c *Cluster) failure(what string, errs ...error) error {
	if err := errors.Join(errs...); err != nil {
		return fmt.Errorf("cluster: %s %q: %w", what, c.config.Name, err)
	}
	return nil
}

// enter begins a call of the node's user, or says why there is none; n.calls.leave
// ends it.
func (c *Cluster) enter() (*node, error) {
	if c == nil {
		return nil, ErrNoCluster
	}
	switch n := c.node.Load(); {
	case n != nil && n.calls.Enter():
		return n, nil
	case n != nil || c.lifecycle.closed():
		return nil, ErrClosed
	}
	return nil, ErrNotJoined
}
