package automanaged

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/hashicorp/memberlist"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/exposure"
)

const (
	coalesce    = 20 * time.Millisecond // changes within this window are reported together
	leaveRounds = 5                     // gossip rounds spent announcing this node's departure
)

// A session is the state of one call to Run.
type session struct {
	provider *Provider
	config   Config
	node     cluster.Node
	self     cluster.Member // as announced; self and metadata are used only by Run's goroutine
	metadata metadata
	log      *slog.Logger

	superseded map[string]bool // by node name; used only by Run's goroutine

	roster       *roster
	kindExchange *kindExchange
	logWriter    *logWriter
	transport    *transport
	list         *memberlist.Memberlist

	stop  context.CancelFunc // cancels the tasks
	tasks sync.WaitGroup
}

// Run implements [cluster.Provider]. It returns an error if the node cannot listen or
// announce itself. If the node is not a seed and no seed admits it within
// [Config.JoinTimeout], the error is a [*JoinError].
func (p *Provider) Run(ctx context.Context, node cluster.Node) error {
	changed := node.Changed()
	s := &session{provider: p, config: p.config, node: node, self: node.Self(), log: node.Logger()}
	s.metadata.Started, s.superseded = p.now().UnixNano(), make(map[string]bool)
	err := s.open(ctx)
	if err == nil {
		tasks, stop := context.WithCancel(ctx)
		s.stop = stop
		s.tasks.Go(func() { s.kindExchange.carry(tasks, s.list) })
		if err = s.enter(ctx); err == nil {
			err = s.roster.checkLoopbackConflict(s.self.Address, s.transport.advertise.Addr())
		}
		if err == nil {
			s.tasks.Go(func() { s.rejoin(tasks) })
			s.tasks.Go(func() { s.reconnect(tasks) })
			s.watch(ctx, changed)
		}
		s.close()
	}
	if ctx.Err() == nil {
		return err
	}
	return nil
}

// open creates the node's endpoint without joining the cluster.
func (s *session) open(ctx context.Context) error {
	if err := errors.Join(s.config.faults()...); err != nil {
		return err
	}
	s.roster = newRoster(s.self.ID)
	s.kindExchange = newKindExchange(s.roster)
	s.logWriter = &logWriter{log: s.log}
	if err := s.write(s.self); err != nil {
		return fmt.Errorf("automanaged: cannot announce this node: %w", err)
	}
	name := s.node.ClusterName()
	if name == "" || len(name) > memberlist.LabelMaxSize {
		return fmt.Errorf("automanaged: cluster name %.40q is %d bytes long; it must be 1 to %d bytes",
			name, len(name), memberlist.LabelMaxSize)
	}
	var err error
	if s.transport, err = s.bind(ctx); err != nil {
		return err
	}
	if s.list, err = memberlist.Create(s.memberlistConfig()); err != nil {
		return errors.Join(fmt.Errorf("automanaged: %w", err), s.transport.Shutdown())
	}
	s.log.Debug("automanaged: listening", "endpoint", s.transport.advertise)
	s.warnIfHidden()
	s.roster.learn(s.self.Kinds)
	if s.leases() {
		s.provider.leases.add(name, s.transport.advertise)
	}
	return nil
}

// warnIfHidden warns if the node listens on a loopback seed, such as DefaultSeed,
// although its remote address is routable. Nodes on other machines would form separate
// clusters.
func (s *session) warnIfHidden() {
	endpoint := s.transport.advertise
	host, _, _ := net.SplitHostPort(s.self.Address)
	isHidden := endpoint.Addr().IsLoopback() && !exposure.IsLoopbackHost(host)
	if s.provider.lease != nil || s.config.Bind != "" || s.node.Client() || !isHidden {
		return
	}
	s.log.Warn("automanaged: nodes on other machines cannot find this node; to run on several machines, give all nodes "+
		"the same seeds, such as "+
		net.JoinHostPort(host, strconv.Itoa(int(endpoint.Port()))), "endpoint", endpoint)
}

// leases reports whether other nodes find this one through the provider's list of leases.
func (s *session) leases() bool { return s.provider.lease != nil && !s.node.Client() }

// write updates this node's metadata from m.
func (s *session) write(m cluster.Member) error {
	c, meta, err := newMetadata(m, s.node.Client(), s.metadata.Started)
	if err != nil {
		return err
	}
	s.self, s.metadata = m, c
	s.kindExchange.meta.Store(&meta)
	return nil
}

func (s *session) memberlistConfig() *memberlist.Config {
	c := memberlist.DefaultLANConfig()
	c.Name = s.self.ID
	c.Label, c.SkipInboundLabelCheck = s.node.ClusterName(), true // the transport checks the label
	c.Transport, c.Delegate, c.Events = s.transport, s.kindExchange, s.roster
	c.Logger = s.logWriter.logger()
	c.SecretKey = s.config.SecretKey
	c.ProbeInterval = s.config.ProbeInterval
	c.ProbeTimeout = s.config.ProbeInterval * 2 / 5 // leaves time for an indirect probe within the interval
	c.SuspicionMult = int((s.config.Suspicion + s.config.ProbeInterval - 1) / s.config.ProbeInterval)
	c.SuspicionMaxTimeoutMult = 2
	c.AwarenessMaxMultiplier = 4 // an unhealthy node probes up to four times more slowly
	c.GossipInterval = s.config.GossipInterval
	c.GossipNodes, c.RetransmitMult = 5, 8 // an update misses a node 1 time in 10,000, versus 1 in 100 with the defaults
	c.PushPullInterval = 5 * time.Second   // repairs missed updates
	c.TCPTimeout = streamTimeout
	c.EnableCompression = false // messages are short
	return c
}

// watch announces local changes and reports membership changes until ctx is done.
func (s *session) watch(ctx context.Context, changed <-chan struct{}) {
	last, again := s.report(nil, true)
	due, soon := after(again), false
	for {
		select {
		case <-ctx.Done():
			return
		case <-changed:
			changed = s.node.Changed()
			s.announce(s.node.Self())
		case <-s.roster.dirty:
			if !soon {
				due, soon = time.After(coalesce), true
			}
		case <-due:
			last, again = s.report(last, false)
			due, soon = after(again), false
		}
	}
}

// after is like time.After, but never fires if d is 0.
func after(d time.Duration) <-chan time.Time {
	if d == 0 {
		return nil
	}
	return time.After(d)
}

// announce gossips this node's new state, m.
func (s *session) announce(m cluster.Member) {
	if err := s.write(m); err != nil {
		s.log.Error("automanaged: failed to announce a change to this node", "error", err)
		return
	}
	_ = s.list.UpdateNode(1) // a 1 ns timeout: gossip continues in the background
	s.roster.learn(m.Kinds)
	s.roster.touch()
}

// supersede makes this node's start time later than that of any previous node at its
// endpoint, in case the clock was set back. It does so only once per predecessor.
// Otherwise, two nodes that advertise the same endpoint would outbid each other forever.
func (s *session) supersede() {
	names, started := s.roster.former(s.transport.advertise)
	fresh := slices.ContainsFunc(names, func(name string) bool { return !s.superseded[name] })
	for _, name := range names {
		s.superseded[name] = true
	}
	if fresh && started >= s.metadata.Started {
		s.metadata.Started = started + 1
		s.announce(s.node.Self())
	}
}

// report reports the members to the node if they differ from last. It returns the members
// and the delay after which it must be called again, or 0 if it need not be.
func (s *session) report(last []cluster.Member, first bool) ([]cluster.Member, time.Duration) {
	s.supersede()
	m := s.roster.snapshot()
	for _, fault := range m.faults {
		s.log.Warn("automanaged: " + fault.Error())
	}
	members := m.members
	if !s.node.Client() {
		at, _ := slices.BinarySearchFunc(members, s.self.ID, func(m cluster.Member, id string) int { return cmp.Compare(m.ID, id) })
		members = slices.Insert(members, at, s.self)
	}
	if first || !slices.EqualFunc(last, members, same) {
		s.node.Report(slices.Clone(members))
	}
	return members, s.kindExchange.ask(m.asks)
}

func same(a, b cluster.Member) bool {
	return a.ID == b.ID && a.Address == b.Address && a.Status == b.Status && slices.Equal(a.Kinds, b.Kinds)
}

// close leaves the cluster and stops everything that open started. Memberlist's Shutdown
// does not wait for a probe in flight and offers no way to observe it, so close finally
// waits for that probe to time out.
func (s *session) close() {
	s.stop()
	if s.leases() {
		s.provider.leases.drop(s.node.ClusterName(), s.transport.advertise)
	}
	if err := s.list.Leave(leaveRounds * s.config.GossipInterval); err != nil {
		s.log.Debug("automanaged: failed to announce this node's departure", "error", err)
	}
	s.logWriter.close()   // errors during shutdown are expected
	_ = s.list.Shutdown() // never fails
	s.tasks.Wait()
	probe := s.config.ProbeInterval * time.Duration(s.list.GetHealthScore()+1)
	if left := probe - time.Since(s.transport.lastSent()); left > 0 {
		<-time.After(left)
	}
}
