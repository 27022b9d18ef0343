package walletlab

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

const (
	heartbeatInterval = time.Second
	heartbeatTimeout  = 5 * time.Second
	retryInterval     = time.Second

	// takeoverDelay is the five seconds of the Lease exercise. A correct lease ends no later than this after
	// its heartbeat reached the registry.
	takeoverDelay = 5 * time.Second
)

// A Member is the member of the Balance exercise. Its methods must not be called concurrently.
type Member interface {
	Sent(number int)
	Answered(number int)
	SetView(members []cluster.Member)
	Balance(ctx context.Context) (int64, error)
	Deposit(ctx context.Context, id string, amount int64) (int64, error)
}

// A Node connects a [Member] to the registry. Its methods are safe for concurrent use.
type Node struct {
	name     string
	registry Registry

	mu     sync.Mutex // held for a whole call, so that the member does one thing at a time, like an actor
	member Member
}

// NewNode returns the node for the named member, whose view must be empty.
func NewNode(name string, registry Registry, member Member) *Node {
	return &Node{name: name, registry: registry, member: member}
}

// Run renews the member's session and passes it views, until ctx is done. The first view arrives once
// size members have joined.
func (n *Node) Run(ctx context.Context, session Session, size int) {
	var running sync.WaitGroup
	running.Go(func() { n.sendHeartbeats(ctx, session) })
	running.Go(func() { n.followViews(ctx, size) })
	running.Wait()
}

// Do calls f with the member, as soon as no other call is in progress.
func (n *Node) Do(f func(Member)) {
	n.mu.Lock()
	defer n.mu.Unlock()
	f(n.member)
}

// sendHeartbeats reports each renewal to the member, before it is sent and after it is answered.
func (n *Node) sendHeartbeats(ctx context.Context, session Session) {
	for number := 1; sleep(ctx, heartbeatInterval); number++ {
		n.Do(func(m Member) { m.Sent(number) })
		attempt, cancel := context.WithTimeout(ctx, heartbeatTimeout)
		err := n.registry.Renew(attempt, session)
		cancel()
		// A failure needs no handling: without answers, the lease expires by itself. A real service
		// would restart after ErrSessionEnded, but its safety couldn't depend on receiving that error.
		if err == nil {
			n.Do(func(m Member) { m.Answered(number) })
		}
	}
}

// followViews passes the member the complete view, and then each smaller one. A view must never
// grow, because moving the wallet away from a live owner would take a handoff.
func (n *Node) followViews(ctx context.Context, size int) {
	var view []string // nil until all members have joined
	var index uint64
	for ctx.Err() == nil {
		listed, next, err := n.registry.Members(ctx, index)
		if err != nil {
			sleep(ctx, retryInterval)
			continue
		}
		index = next
		survivors := intersection(view, listed)

		switch {
		case !slices.Contains(listed, n.name):
			// The node deliberately withholds this view. A member that is cut off would never receive it, so
			// as in the Balance exercise, the lease alone must stop a removed member.
			return
		case view == nil && len(listed) == size:
			view = listed
			n.setView(view)
		case len(survivors) < len(view):
			// The end of a session doesn't prove that its member was silent. An operator can end it at
			// any time, and Consul can acknowledge a renewal while it is already ending the session. So
			// the removed member may have a fresh lease, and the wait for that lease starts now.
			if sleep(ctx, takeoverDelay) {
				view = survivors
				n.setView(view)
			}
		}
	}
}

func (n *Node) setView(names []string) {
	var view []cluster.Member
	for _, name := range names {
		// Members never call each other, so the address is only something for placement to hash.
		view = append(view, cluster.Member{ID: name, Address: name + ":7700", Status: cluster.Up, Kinds: []string{"wallet"}})
	}
	n.Do(func(m Member) { m.SetView(view) })
}

// intersection returns the names that are in both lists.
func intersection(a, b []string) []string {
	return slices.DeleteFunc(slices.Clone(a), func(name string) bool { return !slices.Contains(b, name) })
}

// sleep waits for d. It returns false if ctx is done first.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}
