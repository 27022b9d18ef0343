package parts

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	placement "github.com/protocluster/workshop/chapters/chapter4/03_placement"
	failover "github.com/protocluster/workshop/chapters/chapter4/06_failover"
	lease "github.com/protocluster/workshop/chapters/chapter4/15_lease"
	wiring "github.com/protocluster/workshop/chapters/chapter4/20_wiring"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

const (
	heartbeatInterval = 500 * time.Millisecond

	// longestLease is the most that the exercise Lease allows, from sending a heartbeat to the last request that it covers.
	longestLease = 5 * time.Second
	// takeoverWait is the term of the gate. After its lease, an old host may need one step to finish its work, and one to stop the actor.
	takeoverWait = longestLease + 2*MaxStep
)

// membership is a member's place in the cluster: its view, its lease and its gate.
type membership struct {
	self   cluster.Member
	began  time.Time // the time 0 of the lease
	config Config

	mu    sync.Mutex    // a heartbeat's answer changes the three fields below together
	view  *cluster.View // replaced, but never modified; its epoch is 0 until the first answer
	lease *lease.Lease
	gate  *failover.Gate
}

func newMembership(address string, c Config) *membership {
	return &membership{
		self:   cluster.Member{ID: address, Address: address},
		began:  time.Now(),
		config: c,
		view:   &cluster.View{},
		lease:  lease.New(),
		gate:   failover.New(placement.Owner, takeoverWait),
	}
}

// follow sends one heartbeat at a time, which advertises the member's kinds.
func (s *membership) follow(ctx context.Context, env Env, kinds []string) {
	for number := 1; ctx.Err() == nil; number++ {
		s.mu.Lock()
		s.lease.Sent(number, time.Since(s.began))
		s.mu.Unlock()

		if answer, err := env.Heartbeat(kinds); err == nil {
			s.install(number, answer)
			s.config.viewed(answer)
		}
		sleep(ctx, heartbeatInterval)
	}
}

// install handles the answer to a heartbeat, which renews the lease and brings the view.
func (s *membership) install(heartbeat int, answer View) {
	view := viewOf(answer)
	s.mu.Lock()
	defer s.mu.Unlock()

	// A gate must see every view, because any of them may have had a host that has failed since. A member that has
	// missed one therefore gets a new gate, and waits like a member that has just joined.
	if missedView := view.Epoch > s.view.Epoch+1; missedView {
		s.gate = failover.New(placement.Owner, takeoverWait)
	}
	s.gate.Change(time.Now(), view) // no PIDs are cached, so there are none to invalidate
	s.view = view
	s.lease.Answered(heartbeat, time.Since(s.began))
}

// viewOf converts the registry's view to the type that the parts expect.
func viewOf(answer View) *cluster.View {
	view := &cluster.View{Epoch: uint64(answer.Epoch)}
	for _, address := range slices.Sorted(maps.Keys(answer.Members)) { // a cluster.View is sorted by ID
		member := cluster.Member{ID: address, Address: address, Kinds: answer.Members[address], Status: cluster.Up}
		view.Members = append(view.Members, member)
	}
	return view
}

func (s *membership) current() *cluster.View {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.view
}

// owner returns the member that should host id.
func (s *membership) owner(id cluster.Identity) (cluster.Member, error) {
	owner, err := placement.Owner(id, s.current().Members)
	if err == nil {
		s.config.trace(id, "placement.Owner", "chooses %s", owner.Address)
	}
	return owner, err
}

// hold calls f with the member's standing, and keeps heartbeats from changing it in the meantime.
func (s *membership) hold(f func(wiring.Standing) error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return f(standing{s: s, now: time.Now()})
}

// standing is the [wiring.Standing] of a member whose mutex is held.
type standing struct {
	s   *membership
	now time.Time
}

func (st standing) Self() cluster.Member { return st.s.self }

func (st standing) Owner(id cluster.Identity) (cluster.Member, error) {
	return placement.Owner(id, st.s.view.Members)
}

func (st standing) Serves() bool { return st.s.lease.Serves(st.now.Sub(st.s.began)) }

func (st standing) Admit(id cluster.Identity, leased bool) error {
	// Lease answers yes or no, whereas the gate expects an expiry, so give it one that is just ahead or has just passed.
	// The lease is always for the current view, because one answer brings both.
	own := failover.Lease{Epoch: st.s.view.Epoch, Until: st.now.Add(-time.Millisecond)}
	if leased {
		st.s.config.trace(id, "lease.Serves", "reports that this member's lease is valid")
		own.Until = st.now.Add(time.Millisecond)
	}

	if err := st.s.gate.Admit(st.now, own, id); err != nil {
		return err
	}
	st.s.config.trace(id, "failover.Admit", "finds no earlier host to wait for")
	return nil
}
