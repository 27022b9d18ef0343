// Package lookup is the exercise Lookup: finding an identity's actor, or activating it exactly
// once.
package lookup

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// Node gives a [Locator] access to its member. Its methods are safe for concurrent use.
type Node interface {
	// Self returns the local member.
	Self() cluster.Member
	// Owner returns the member that should host id.
	Owner(id cluster.Identity) (cluster.Member, error)
	// Start starts a new actor for id on every call. It blocks until the actor has
	// started, which may take a long time, or until ctx is done.
	Start(ctx context.Context, id cluster.Identity) (*actor.PID, error)
	// Ask calls Serve for id on the Locator of member m.
	Ask(ctx context.Context, m cluster.Member, id cluster.Identity) (*actor.PID, error)
}

// Locator finds or activates actors on behalf of one member. It runs each call to
// Node.Start on a new goroutine. It is safe for concurrent use.
type Locator struct {
	node Node

	mu     sync.Mutex
	active map[cluster.Identity]*activation // guarded by mu
}

// activation tracks one actor of an identity, from before it starts until it ends.
type activation struct {
	started chan struct{} // closed once pid and err are set
	pid     *actor.PID
	err     error
	ended   []*actor.PID // PIDs that ended during the start; guarded by Locator.mu
}

// New returns a Locator with no activations.
func New(node Node) *Locator {
	return &Locator{node: node, active: make(map[cluster.Identity]*activation)}
}

// Locate returns the PID of id's actor, starting it on its owner if necessary. It blocks
// until the PID is known or ctx is done.
func (l *Locator) Locate(ctx context.Context, id cluster.Identity) (*actor.PID, error) {
	owner, err := l.node.Owner(id)
	switch {
	case err != nil:
		return nil, err
	case owner.ID == l.node.Self().ID:
		return l.activate(ctx, id)
	}
	return l.node.Ask(ctx, owner, id)
}

// Serve handles another member's call to Node.Ask. If this member owns id, Serve behaves
// like Locate. Otherwise it returns a [*cluster.MovedError] that names the owner.
func (l *Locator) Serve(ctx context.Context, id cluster.Identity) (*actor.PID, error) {
	owner, err := l.node.Owner(id)
	switch {
	case err != nil:
		return nil, err
	case owner.ID != l.node.Self().ID:
		return nil, &cluster.MovedError{ID: id, Owner: owner}
	}
	return l.activate(ctx, id)
}

// Ended records that pid, an actor of id, has stopped. It removes that actor, but never a
// newer one. It may be called before Node.Start has returned pid.
func (l *Locator) Ended(id cluster.Identity, pid *actor.PID) {
	l.mu.Lock()
	defer l.mu.Unlock()
	switch a := l.active[id]; {
	case a == nil:
	case a.pid == nil:
		a.ended = append(a.ended, pid)
	case a.pid.Equal(pid):
		a.ended = append(a.ended, pid)
		delete(l.active, id)
	}
}

// activate returns the local actor for id. Concurrent callers share one start.
func (l *Locator) activate(ctx context.Context, id cluster.Identity) (*actor.PID, error) {
	l.mu.Lock()
	a := l.active[id]
	if a == nil {
		a = &activation{started: make(chan struct{})}
		l.active[id] = a
		go l.start(context.WithoutCancel(ctx), id, a) // the start must outlive this caller
	}
	l.mu.Unlock()
	select {
	case <-a.started:
		l.mu.Lock()
		dead := a.err == nil && slices.ContainsFunc(a.ended, a.pid.Equal)
		l.mu.Unlock()
		if dead {
			return nil, fmt.Errorf("lookup: %s has already stopped: %w", id, actor.ErrNotDelivered)
		}
		return a.pid, a.err
	case <-ctx.Done():
		return nil, fmt.Errorf("lookup: %s has not started yet: %w (%w)", id, ctx.Err(), actor.ErrNotDelivered)
	}
}

// start starts the actor and publishes the result to the callers waiting on a. It keeps a
// in the table only if the actor is still running.
func (l *Locator) start(ctx context.Context, id cluster.Identity, a *activation) {
	pid, err := l.node.Start(ctx, id)
	l.mu.Lock()
	defer l.mu.Unlock()
	a.pid, a.err = pid, err
	if err != nil || slices.ContainsFunc(a.ended, pid.Equal) {
		delete(l.active, id)
	}
	close(a.started)
}
