package test

import (
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/test/memstore"
	"github.com/protocluster/workshop/pkg/protocluster/internal/membership"
)

// An InMemAgent tracks the members of any number of clusters in memory. It drops a member
// that does not refresh its entry in time. It is safe for concurrent use.
type InMemAgent struct {
	store *memstore.Store // used by nodes with strict kinds

	mu       sync.Mutex
	clusters map[string][]entry // entries in registration order
	cut      map[string]bool    // IDs of members that cannot reach the agent
	changed  chan struct{}      // closed on the next change to clusters or cut
}

type entry struct {
	member  cluster.Member
	expires time.Time
}

var errUnreachable = errors.New("test: the agent cannot be reached")

// NewInMemAgent returns an agent with no members.
func NewInMemAgent() *InMemAgent {
	return &InMemAgent{store: memstore.New(), clusters: make(map[string][]entry), cut: make(map[string]bool), changed: make(chan struct{})}
}

// Store returns the view store that nodes with strict kinds use. When injecting faults,
// identify a node by the ID with which it first joined.
func (a *InMemAgent) Store() *memstore.Store { return a.store }

// Cut disconnects a member from the agent, as a crash, pause or network partition would.
// The member's entry expires, and it receives no updates.
func (a *InMemAgent) Cut(memberID string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.cut[memberID] = true
	a.store.Stall(membership.FirstID(memberID))
}

// Restore undoes [InMemAgent.Cut]. The member registers again if its entry has expired.
func (a *InMemAgent) Restore(memberID string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	delete(a.cut, memberID)
	a.store.Heal(membership.FirstID(memberID))
	a.notify()
}

// snapshot is a snapshot of a cluster's membership.
type snapshot struct {
	members []cluster.Member
	next    time.Time       // when the next entry expires
	changed <-chan struct{} // closed when the members change
}

// exchange registers or refreshes self for ttl and returns the cluster's members. If ttl
// is 0, it does not register self.
func (a *InMemAgent) exchange(name string, self cluster.Member, ttl time.Duration) (snapshot, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.cut[self.ID] {
		return snapshot{changed: a.changed}, errUnreachable
	}
	a.expire(name)
	if ttl > 0 {
		a.register(name, self, time.Now().Add(ttl))
	}
	n := snapshot{changed: a.changed}
	for _, e := range a.clusters[name] {
		n.members = append(n.members, e.member)
		if n.next.IsZero() || e.expires.Before(n.next) {
			n.next = e.expires
		}
	}
	return n, nil
}

func (a *InMemAgent) register(name string, self cluster.Member, expires time.Time) {
	for i, e := range a.clusters[name] {
		if e.member.ID != self.ID {
			continue
		}
		a.clusters[name][i] = entry{self, expires}
		if e.member.Status != self.Status {
			a.notify()
		}
		return
	}
	a.clusters[name] = append(a.clusters[name], entry{self, expires})
	a.notify()
}

func (a *InMemAgent) withdraw(name, memberID string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if !a.cut[memberID] {
		a.drop(name, func(e entry) bool { return e.member.ID == memberID })
	}
}

func (a *InMemAgent) expire(name string) {
	now := time.Now()
	a.drop(name, func(e entry) bool { return !e.expires.After(now) })
}

func (a *InMemAgent) drop(name string, is func(entry) bool) {
	all := a.clusters[name]
	if a.clusters[name] = slices.DeleteFunc(all, is); len(a.clusters[name]) < len(all) {
		a.notify()
	}
}

func (a *InMemAgent) notify() {
	close(a.changed)
	a.changed = make(chan struct{})
}
