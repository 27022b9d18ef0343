// Package lookup keeps a list of waiters for each start. Each waiter has its own buffered
// channel for the result.
package lookup

import (
	"context"
	"fmt"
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

type outcome struct {
	pid *actor.PID
	err error
}

// slot holds either an identity's PID or the callers waiting for it.
type slot struct {
	pid     *actor.PID
	waiting []chan outcome
	ended   []*actor.PID
}

// Locator finds or activates actors on behalf of one member.
type Locator struct {
	node Node

	mu    sync.RWMutex
	slots map[cluster.Identity]*slot
}

// New returns a Locator with no activations.
func New(node Node) *Locator { return &Locator{node: node, slots: map[cluster.Identity]*slot{}} }

// Locate returns the PID of id's actor, on whichever member hosts it.
func (l *Locator) Locate(ctx context.Context, id cluster.Identity) (*actor.PID, error) {
	owner, err := l.node.Owner(id)
	switch {
	case err != nil:
		return nil, fmt.Errorf("lookup: %s: %w", id, err)
	case owner.ID != l.node.Self().ID:
		return l.node.Ask(ctx, owner, id)
	}
	return l.here(ctx, id)
}

// Serve handles another member's call to Node.Ask.
func (l *Locator) Serve(ctx context.Context, id cluster.Identity) (*actor.PID, error) {
	owner, err := l.node.Owner(id)
	switch {
	case err != nil:
		return nil, fmt.Errorf("lookup: %s: %w", id, err)
	case owner.ID != l.node.Self().ID:
		return nil, &cluster.MovedError{ID: id, Owner: owner}
	}
	return l.here(ctx, id)
}

func (l *Locator) here(ctx context.Context, id cluster.Identity) (*actor.PID, error) {
	l.mu.RLock()
	if s := l.slots[id]; s != nil && s.pid != nil {
		defer l.mu.RUnlock()
		return s.pid, nil
	}
	l.mu.RUnlock()

	mine := make(chan outcome, 1)
	l.mu.Lock()
	s := l.slots[id]
	switch {
	case s == nil:
		l.slots[id] = &slot{waiting: []chan outcome{mine}}
		go l.start(context.Background(), id)
	case s.pid != nil: // started since the first check
		mine <- outcome{pid: s.pid}
	default:
		s.waiting = append(s.waiting, mine)
	}
	l.mu.Unlock()

	select {
	case o := <-mine:
		return o.pid, o.err
	case <-ctx.Done():
		return nil, fmt.Errorf("%w: %s has not started yet: %w", actor.ErrNotDelivered, id, ctx.Err())
	}
}

func (l *Locator) start(ctx context.Context, id cluster.Identity) {
	pid, err := l.node.Start(ctx, id)
	l.mu.Lock()
	defer l.mu.Unlock()
	s := l.slots[id]
	over := err != nil
	for _, p := range s.ended {
		over = over || p.Equal(pid)
	}
	if over {
		delete(l.slots, id)
	} else {
		l.slots[id] = &slot{pid: pid}
	}
	for _, c := range s.waiting {
		c <- outcome{pid, err}
	}
}

// Ended records that pid, an actor of id, has stopped.
func (l *Locator) Ended(id cluster.Identity, pid *actor.PID) {
	l.mu.Lock()
	defer l.mu.Unlock()
	switch s := l.slots[id]; {
	case s == nil:
	case s.pid == nil:
		s.ended = append(s.ended, pid)
	case s.pid.Equal(pid):
		delete(l.slots, id)
	}
}
