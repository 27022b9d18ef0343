package conformance

import (
	"context"
	"crypto/rand"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
	"github.com/protocluster/workshop/pkg/protocluster/testkit/internal/rig"
)

// A ProviderSetup is a testkit.ProviderSetup, which documents its fields.
type ProviderSetup struct {
	Provider     func(node int) cluster.Provider
	Cut, Restore func(m cluster.Member)
	Settle       time.Duration
	Expiry       time.Duration
}

// A Network is a testkit.Network.
type Network interface {
	Host(name string) remote.Network
	Isolate(host string)
	HealAll()
	Crash(host string)
	Restart(host string)
}

// Provider implements testkit.TestProvider.
func Provider(t *testing.T, setup func(t testing.TB) (Network, ProviderSetup)) {
	tests := []struct {
		name string
		run  func(s *providerSuite)
	}{
		{"the first report includes the node itself", firstReport},
		{"nodes agree on the membership", agreement},
		{"a status change reaches every node", statuses},
		{"a client sees members but is not one", clients},
		{"a graceful leave is seen promptly", leaves},
		{"a crash is seen after the expiry", crashes},
		{"a short partition removes no member", shortCut},
		{"a partitioned member rejoins", longCut},
		{"a restarted node is a new member", restarts},
		{"clusters with different names are separate", names},
		{"two nodes can share one value", sharing},
		{"Run returns while disconnected", disconnectedExit},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := &providerSuite{T: t}
				s.network, s.ProviderSetup = setup(t)
				defer s.close()
				test.run(s)
			})
		})
	}
}

type providerSuite struct {
	*testing.T
	ProviderSetup
	network Network
	nodes   []*providerNode
}

// providerNode is a fake cluster.Node.
type providerNode struct {
	s       *providerSuite
	name    string
	client  bool
	host    string
	network remote.Network
	cancel  context.CancelFunc
	done    chan struct{} // closed once Run has returned and err is set
	err     error
	crashed bool

	mu      sync.Mutex
	self    cluster.Member
	changed chan struct{}
	reports [][]cluster.Member
}

var _ cluster.Node = (*providerNode)(nil)

func (n *providerNode) ClusterName() string     { return n.name }
func (n *providerNode) Client() bool            { return n.client }
func (n *providerNode) Strict() bool            { return false }
func (n *providerNode) Network() remote.Network { return n.network }
func (n *providerNode) Logger() *slog.Logger    { return slog.New(slog.DiscardHandler) }

func (n *providerNode) Self() cluster.Member {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.self
}

func (n *providerNode) Changed() <-chan struct{} {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.changed
}

func (n *providerNode) Report(members []cluster.Member) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.reports = append(n.reports, members)
}

func (n *providerNode) become(status cluster.Status) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.self.Status = status
	close(n.changed)
	n.changed = make(chan struct{})
}

// sees returns the most recently reported members, formatted and sorted.
func (n *providerNode) sees() []string {
	n.mu.Lock()
	defer n.mu.Unlock()
	if len(n.reports) == 0 {
		return nil
	}
	return membership(n.reports[len(n.reports)-1])
}

func membership(members []cluster.Member) []string {
	lines := []string{}
	for _, m := range members {
		if m.Status != cluster.Down {
			lines = append(lines, fmt.Sprint(m))
		}
	}
	slices.Sort(lines)
	return lines
}

// start runs the provider for the node with the given number.
func (s *providerSuite) start(number int, adapt ...func(n *providerNode)) *providerNode {
	host, _, _ := net.SplitHostPort(rig.Address(number))
	n := &providerNode{s: s, name: "shop", host: host, network: s.network.Host(host),
		done: make(chan struct{}), changed: make(chan struct{}),
		self: cluster.Member{ID: rand.Text(), Address: rig.Address(number), Kinds: []string{"user", fmt.Sprint("kind-", number)}}}
	for _, f := range adapt {
		f(n)
	}
	s.nodes = append(s.nodes, n)
	ctx, cancel := context.WithCancel(s.Context())
	n.cancel = cancel
	go func() {
		defer close(n.done)
		n.err = s.Provider(number).Run(ctx, n)
	}()
	return n
}

// up starts count nodes in sequence and checks that they see each other.
func (s *providerSuite) up(count int) []*providerNode {
	s.Helper()
	var nodes []*providerNode
	for i := range count {
		n := s.start(i)
		rig.Advance(s.Settle)
		n.become(cluster.Up)
		rig.Advance(s.Settle)
		nodes = append(nodes, n)
	}
	s.agree(nodes, nodes)
	return nodes
}

// agree checks that each node sees exactly the given members.
func (s *providerSuite) agree(nodes, members []*providerNode) {
	s.Helper()
	var all []cluster.Member
	for _, m := range members {
		all = append(all, m.Self())
	}
	for _, n := range nodes {
		if got, want := n.sees(), membership(all); !slices.Equal(got, want) {
			s.Fatalf("%s sees %v, want %v", n.self.Address, got, want)
		}
	}
}

// cut disconnects n from all other nodes.
func (s *providerSuite) cut(n *providerNode) {
	s.network.Isolate(n.host)
	if s.Cut != nil {
		s.Cut(n.Self())
	}
}

func (s *providerSuite) restore(n *providerNode) {
	s.network.HealAll()
	if s.Restore != nil {
		s.Restore(n.Self())
	}
}

// crash crashes n's machine and stops its provider without notifying other nodes.
func (s *providerSuite) crash(n *providerNode) {
	s.network.Crash(n.host)
	if s.Cut != nil {
		s.Cut(n.Self())
	}
	n.crashed = true
	n.cancel()
}

// leave cancels Run and waits for it to return.
func (s *providerSuite) leave(n *providerNode) {
	s.Helper()
	n.cancel()
	<-n.done
	if n.err != nil && !n.crashed {
		s.Errorf("Run = %v, want nil after its context was canceled", n.err)
	}
}

func (s *providerSuite) close() {
	for _, n := range s.nodes {
		s.leave(n)
	}
}
