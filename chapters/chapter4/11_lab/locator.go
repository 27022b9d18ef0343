package assembled

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	kinds "github.com/protocluster/workshop/chapters/chapter4/01_kinds"
	members "github.com/protocluster/workshop/chapters/chapter4/02_members"
	placement "github.com/protocluster/workshop/chapters/chapter4/03_placement"
	lookup "github.com/protocluster/workshop/chapters/chapter4/04_lookup"
	pidcache "github.com/protocluster/workshop/chapters/chapter4/05_pidcache"
	failover "github.com/protocluster/workshop/chapters/chapter4/06_failover"
	eviction "github.com/protocluster/workshop/chapters/chapter4/07_eviction"
	drain "github.com/protocluster/workshop/chapters/chapter4/08_drain"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// holdTerms is the number of lease durations to wait before taking over from a failed
// member: one for all members to learn the new view and stop granting it leases, and one
// for the last lease they granted to expire.
const holdTerms = 2

// locator is the lookup's state on one node. It implements lookup.Node from the Lookup exercise
// and drain.Member from the Drain exercise.
type locator struct {
	lookup *Lookup
	host   cluster.Host // the library's side of this node
	term   time.Duration
	ctx    context.Context //nolint:containedctx // the node's lifetime, canceled by Close
	cancel context.CancelFunc
	tasks  sync.WaitGroup
	wake   chan struct{} // triggers an immediate lease renewal

	kinds   *kinds.Registry
	finder  *lookup.Locator
	cache   *pidcache.Cache
	gate    *failover.Gate
	idle    *eviction.Passivator
	drainer *drain.Drainer
	votes   bool // whether Minority is implemented
	ballot  atomic.Pointer[ballot]

	view         atomic.Pointer[cluster.View] // the view computed by the Members exercise; immutable
	known        members.View                 // used only by Update, as is incarnations
	incarnations map[string]uint64            // the incarnation of each member in the view
	leaving      sync.Once

	mu    sync.Mutex
	given map[cluster.Identity]uint64 // epoch in which each PID was last returned; guarded by mu
}

// Update implements cluster.Locator.
func (n *locator) Update(view *cluster.View) {
	for _, e := range n.events(view) {
		_, _ = n.known.Apply(e) // the host's view is always valid
	}
	seen := &cluster.View{Epoch: view.Epoch, Members: n.known.Members()}
	n.view.Store(seen)
	now := time.Now()
	for _, gone := range n.gate.Change(now, seen) {
		n.cache.RemoveMember(gone.Address)
	}
	n.vote(now, seen)
	if self, _ := seen.Member(n.host.Self().ID); self.Status == cluster.Leaving {
		// the host waits for the activations to stop
		n.leaving.Do(func() { n.tasks.Go(func() { _ = n.drainer.Drain(n.ctx) }) })
	}
	n.host.Retain(n.owns)
	select {
	case n.wake <- struct{}{}:
	default:
	}
}

// events converts view to events for the Members exercise. A member's incarnation is the epoch in
// which it first appeared.
func (n *locator) events(view *cluster.View) []members.Event {
	var events []members.Event
	incarnations := make(map[string]uint64)
	for _, m := range view.Members {
		incarnation, ok := n.incarnations[m.ID]
		if !ok {
			incarnation = view.Epoch
		}
		incarnations[m.ID] = incarnation
		events = append(events, members.Event{Member: m, Incarnation: incarnation})
	}
	for id, incarnation := range n.incarnations {
		if _, there := incarnations[id]; !there {
			events = append(events, members.Event{Member: cluster.Member{ID: id, Status: cluster.Down}, Incarnation: incarnation})
		}
	}
	n.incarnations = incarnations
	return events
}

// Locate implements cluster.Locator.
func (n *locator) Locate(ctx context.Context, id cluster.Identity) (*actor.PID, error) {
	view := n.view.Load()
	if pid := n.cached(id, view); pid != nil {
		return pid, nil
	}
	pid, err := n.finder.Locate(ctx, id)
	if err != nil {
		return nil, n.withEpoch(err)
	}
	n.settle(id, pid)
	n.cache.Put(id, pid)
	n.mu.Lock()
	defer n.mu.Unlock()
	n.given[id] = view.Epoch
	return pid, nil
}

// cached returns the cached PID at most once per view. A second lookup in the same
// view means that the PID didn't work.
func (n *locator) cached(id cluster.Identity, view *cluster.View) *actor.PID {
	pid, ok := n.cache.Get(id)
	if !ok {
		return nil
	}
	n.mu.Lock()
	again := n.given[id] >= view.Epoch
	n.given[id] = view.Epoch
	n.mu.Unlock()
	owner, err := n.owner(id, view)
	if again || err != nil || owner.Address != pid.Address || owner.ID == n.host.Self().ID {
		n.cache.RemoveIf(id, pid)
		return nil
	}
	return pid
}

// Serve implements cluster.Locator.
func (n *locator) Serve(ctx context.Context, id cluster.Identity) (*actor.PID, error) {
	if id.Kind == leaseKind {
		return n.grant(id)
	}
	pid, err := n.finder.Serve(ctx, id)
	if err != nil {
		return nil, n.withEpoch(err)
	}
	n.settle(id, pid)
	return pid, nil
}

// settle removes a local activation from the finder. The host tracks running activations
// itself and doesn't report when they stop.
func (n *locator) settle(id cluster.Identity, pid *actor.PID) {
	if pid.Address == n.host.Self().Address {
		n.finder.Ended(id, pid)
	}
}

// withEpoch adds the current epoch to a MovedError that has none.
func (n *locator) withEpoch(err error) error {
	if moved, ok := errors.AsType[*cluster.MovedError](err); ok && moved.Epoch == 0 {
		return &cluster.MovedError{ID: moved.ID, Owner: moved.Owner, Epoch: n.view.Load().Epoch}
	}
	return err
}

// Close implements cluster.Locator.
func (n *locator) Close(ctx context.Context) error {
	n.lookup.nodes.CompareAndDelete(n.host.Self().Address, n)
	n.cancel()
	done := make(chan struct{})
	go func() { n.tasks.Wait(); close(done) }()
	select {
	case <-done:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("assembled: waiting for the lookup to stop: %w", ctx.Err())
	}
}

// Self implements lookup.Node.
func (n *locator) Self() cluster.Member { return n.host.Self() }

// Owner implements lookup.Node.
func (n *locator) Owner(id cluster.Identity) (cluster.Member, error) {
	return n.owner(id, n.view.Load())
}

func (n *locator) owner(id cluster.Identity, view *cluster.View) (cluster.Member, error) {
	hosts := kinds.Hosts(view.Members, id.Kind)
	if len(hosts) == 0 {
		return cluster.Member{}, &cluster.NoHostError{ID: id, Members: view.Members}
	}
	return placement.Owner(id, hosts)
}

func (n *locator) owns(id cluster.Identity) bool {
	owner, err := n.Owner(id)
	return err == nil && owner.ID == n.host.Self().ID
}

// Ask implements lookup.Node.
func (n *locator) Ask(ctx context.Context, m cluster.Member, id cluster.Identity) (*actor.PID, error) {
	return n.host.Ask(ctx, m, id)
}

// Start implements lookup.Node. It waits until the activation is admitted, then calls the
// host, which starts an actor only if there is none. If id moved in the meantime, Start
// stops the actor again.
func (n *locator) Start(ctx context.Context, id cluster.Identity) (*actor.PID, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(n.ctx, cancel)()
	if _, registered := n.kinds.Lookup(id.Kind); !registered {
		return nil, fmt.Errorf("assembled: %s is not hosted here: %w", id, actor.ErrNotDelivered)
	}
	if err := n.admit(ctx, id); err != nil {
		return nil, err
	}
	pid, err := n.host.Activate(ctx, id)
	if err != nil {
		return nil, err
	}
	if owner, err := n.Owner(id); err != nil || owner.ID != n.host.Self().ID {
		n.host.Retain(n.owns)
		return nil, &cluster.MovedError{ID: id, Owner: owner}
	}
	return pid, nil
}

// admit waits until id may be activated on this member. It gives up after the time that
// an ordinary failover takes.
func (n *locator) admit(ctx context.Context, id cluster.Identity) error {
	ctx, cancel := context.WithTimeout(ctx, (holdTerms+1)*n.term)
	defer cancel()
	for {
		if err := n.drainer.Admit(id); err != nil {
			return err
		}
		err := n.gate.Admit(time.Now(), n.lease(), id)
		rejected, later := errors.AsType[*actor.RejectedError](err)
		if !later {
			return err
		}
		// Check often, because a lease can be renewed long before RetryAfter has passed.
		select {
		case <-time.After(max(min(rejected.RetryAfter, n.term/10), time.Millisecond)):
		case <-ctx.Done():
			return err
		}
	}
}

// Cordon implements drain.Member. It does nothing, because the host has already notified
// the other members by the time the view changes.
func (n *locator) Cordon(context.Context) error { return nil }

// Withdraw implements drain.Member. It does nothing, because the host withdraws itself.
func (n *locator) Withdraw(context.Context) error { return nil }

// Activations implements drain.Member.
func (n *locator) Activations() []cluster.Identity {
	var ids []cluster.Identity
	n.host.Retain(func(id cluster.Identity) bool { ids = append(ids, id); return true })
	return ids
}

// Stop implements drain.Member. The host waits for the actor to stop.
func (n *locator) Stop(_ context.Context, id cluster.Identity) error {
	n.evict(id)
	return nil
}

// evict stops an activation after it has handled its queued messages.
func (n *locator) evict(id cluster.Identity) {
	n.host.Retain(func(other cluster.Identity) bool { return other != id })
}
