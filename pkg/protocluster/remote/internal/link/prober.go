package link

import (
	"context"
	"maps"
	"strings"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/backoff"
	"github.com/protocluster/workshop/pkg/protocluster/internal/dialing"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/remotepb"
)

const (
	slowDial         = 300 * time.Millisecond // a slower connection attempt triggers a probe
	probeTimeout     = time.Second            // how long a probe waits for a connection, and then for its response
	minProbeBackoff  = 250 * time.Millisecond // initial backoff between attempts
	maxProbeBackoff  = 2 * time.Second
	reportTTL        = 10 * time.Second // how long reports from other nodes remain valid
	minProbeDuration = 1500 * time.Millisecond
	maxSuspects      = 1024
)

// prober determines which nodes this node cannot dial, and whether others can dial it. An
// existing connection proves neither, because a certificate may have expired or a
// firewall may have changed since it was opened.
//
// A suspect address is therefore dialed repeatedly, until an attempt succeeds or the
// result no longer matters. A failure is reported to the suspect node, if it has
// connected to this one, and to the other nodes. Only nodes that are connected to the
// suspect probe it in turn, which limits the load on a slow network. The [origin] of a probe
// limits who hears of its timeouts.
type prober struct {
	config   *Config
	node     Node
	clock    *clock
	table    *table
	warnings *warningLog

	attempts dialing.Attempts // holds the connections of probes that are slow to be established

	mu       sync.Mutex
	look     func(d *suspect)    // starts a probe goroutine; nil before Open
	suspects map[string]*suspect // by address
	reports  map[string]report   // reports from other nodes, by their addresses
	changes  chan struct{}       // closed and replaced on every change
}

// suspect is an address that this node may be unable to dial.
type suspect struct {
	address string
	raised  time.Duration // when it was last suspected
	cause   cause         // why dialing fails; zero until confirmed
	origin  origin        // the greatest of the reasons to probe it
	spread  bool          // the other nodes have been told
}

// An origin is a reason to probe an address. A timeout may only mean that connecting is slow, and each report of one starts further
// probes that are just as slow. So a probe reports a timeout only where that starts probes of a lesser origin, and the chain ends.
type origin int

const (
	complaint origin = iota // the node has said that it cannot dial this one; nobody is told of a timeout
	hearsay                 // another node cannot dial it; only the node itself is told
	ownDial                 // a dial of this node is slow or has failed; all nodes are told
	nodeAsked               // like ownDial, but the node itself has asked for the probe and is waiting for the result
)

// open sets the function that starts a probe. A nil function disables probing.
func (s *prober) open(look func(d *suspect)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.look = look
}

// changed wakes the goroutines that are waiting for a change. The caller must hold s.mu.
func (s *prober) changed() {
	close(s.changes)
	s.changes = make(chan struct{})
}

// raise marks address as suspect and starts probing it.
func (s *prober) raise(address string, from origin) {
	if strings.HasPrefix(address, ClientPrefix) || address == s.node.Address() {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	d := s.suspects[address]
	if d == nil && s.look != nil && len(s.suspects) < maxSuspects {
		d = &suspect{address: address}
		s.suspects[address] = d
		s.look(d)
	}
	if d != nil {
		d.raised, d.origin = s.clock.elapsed(), max(d.origin, from)
	}
}

// resolve dials a suspect address until an attempt succeeds or the result no longer
// matters.
func (s *prober) resolve(ctx context.Context, d *suspect) {
	var told *session // carried the last report to the suspect node
	for attempt, step := 1, 1; ; attempt, step = attempt+1, step+1 {
		known, err := false, error(nil)
		if attempt == 1 {
			if l := s.table.route(d.address).link; l != nil {
				known, err = l.awaitDial(ctx)
			}
		}
		if !known {
			err = s.try(ctx, d.address)
		}
		if err == nil || ctx.Err() != nil || !s.stillNeeded(d) {
			s.drop(d, err == nil)
			return
		}
		if timedOut := status.Code(err) == codes.DeadlineExceeded; attempt > 1 || timedOut {
			if to := s.confirm(d, diagnose(err), timedOut); to != nil && to != told {
				told, step = to, 1 // the node acts only on a second report, so retry soon
			}
		}
		pause := time.NewTimer(backoff.Delay(step, minProbeBackoff, maxProbeBackoff))
		select {
		case <-pause.C:
		case <-ctx.Done():
		}
		pause.Stop()
	}
}

// stillNeeded reports whether d is still worth probing, because this node has messages for
// the address or another node asked recently.
func (s *prober) stillNeeded(d *suspect) bool {
	s.mu.Lock()
	since := s.clock.elapsed() - d.raised
	s.mu.Unlock()
	if l := s.table.route(d.address).link; l != nil && !l.isClosed() || since < minProbeDuration {
		return true
	}
	return since < reportTTL && s.permits(d.address)
}

// drop stops probing d. If the address turned out to be reachable, drop notifies its
// node, provided that the node asked or was previously told otherwise.
func (s *prober) drop(d *suspect, wrong bool) {
	s.mu.Lock()
	delete(s.suspects, d.address)
	logged := d.cause.text != ""
	asked := d.origin == nodeAsked
	if wrong && logged && s.reports[d.address].dialError != "" {
		delete(s.reports, d.address) // dialing was slow or failed in both directions, so the other node may be about to succeed too
	}
	s.changed()
	s.mu.Unlock()
	if !wrong {
		return
	}
	if logged {
		s.node.Logger().Info("remote: peer is reachable again", "peer", d.address)
	}
	if to := s.table.session(d.address); to != nil && (logged || asked) {
		to.control.push(&remotepb.Signal{Kind: remotepb.Signal_REACHED, Address: d.address})
	}
}

// confirm records that d is unreachable, logs it, and notifies the node itself. The first
// time, it also notifies the other nodes so that they probe too. After a timeout, d's
// origin limits both. It returns the session over which it notified the node, or nil.
func (s *prober) confirm(d *suspect, why cause, timedOut bool) *session {
	s.mu.Lock()
	first := d.cause.text == ""
	d.cause = why
	if first {
		s.changed()
	}
	tellNode := why.side != local && (!timedOut || d.origin >= hearsay)
	tellOthers := tellNode && !d.spread && (!timedOut || d.origin >= ownDial)
	d.spread = d.spread || tellOthers
	s.mu.Unlock()
	s.warnings.warn("peer is unreachable", d.address, why)
	s.table.useInbound(d.address, why)
	if !tellNode {
		return nil
	}
	to := s.table.session(d.address)
	if to != nil {
		to.control.push(unreachableReport(d.address, why.text))
	}
	if !tellOthers {
		return to
	}
	sessions, _ := s.table.snapshot()
	for _, other := range sessions {
		if !other.Client && other.Address != d.address {
			other.control.push(probeRequest(d.address))
		}
	}
	return to
}

// observe handles a reachability report from another node.
func (s *prober) observe(from *session, m *remotepb.Signal) {
	own := s.node.Address()
	switch {
	case from.Client && m.Address == own:
		return // a client may be on any network
	case m.Address != own:
		reason := hearsay
		if m.Address == from.Address {
			reason = nodeAsked
		}
		if s.suspected(m.Address) || s.permits(m.Address) && (reason == nodeAsked || s.table.session(m.Address) != nil) {
			s.raise(m.Address, reason)
		}
		return
	case m.Kind == remotepb.Signal_REACHED:
		s.note(from, "")
		return
	}
	why := m.Failure.GetText()
	if why == "" {
		why = "no reason given"
	}
	s.note(from, why)
	s.raise(from.Address, complaint) // ignore the report if the reporter is unreachable itself
	s.warnings.warn("peer cannot reach this node", from.Address, diagnose(status.Error(codes.Unavailable, why)), "address", own)
}

func (s *prober) suspected(address string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.suspects[address] != nil
}

func (s *prober) note(from *session, dialError string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.reports[from.Address] = report{at: s.clock.elapsed(), dialError: dialError, via: from}.after(s.reports[from.Address])
	s.changed()
}

// age discards old reports, and wakes the waiters as long as any reports or suspects
// remain.
func (s *prober) age(now time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.reports)+len(s.suspects) == 0 {
		return
	}
	maps.DeleteFunc(s.reports, func(_ string, w report) bool { return now-w.at > reportTTL })
	s.changed()
}

// unreachable returns a non-nil result if most peers have confirmed that they cannot dial
// this node. Reports from peers that are themselves unreachable are ignored, unless those
// peers reject this node's certificate.
func (s *prober) unreachable(nodes map[string]bool) (why *UnreachableError, look <-chan struct{}) {
	s.mu.Lock()
	defer s.mu.Unlock()
	u := &UnreachableError{Address: s.node.Address()}
	for address, w := range s.reports {
		if d := s.suspects[address]; w.confirmed && (d == nil || d.cause.side == refused) {
			u.add(address, w.dialError)
			nodes[address] = true
		}
	}
	for address, d := range s.suspects {
		if d.cause.side == refused && !s.reports[address].confirmed {
			u.add(address, d.cause.String())
			nodes[address] = true
		}
	}
	u.Others = len(nodes)
	if 2*u.Nodes <= u.Others {
		return nil, s.changes
	}
	return u, s.changes
}

// try opens a new connection to address and returns any error. It calls a nonexistent
// method, so an Unimplemented response counts as success. If connecting times out, a later
// call can finish the attempt.
func (s *prober) try(ctx context.Context, address string) error {
	briefly, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	conn, err := s.attempts.Connect(briefly, address, func(address string) (*grpc.ClientConn, error) {
		return newClient(address, s.config.Dial, clientTLS(s.config.TLS))
	})
	if err != nil {
		return err
	}
	defer func() { _ = conn.Close() }()

	ctx, cancel = context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	err = conn.Invoke(ctx, "/protocluster.remote.Remote/Try", new(remotepb.Frame), new(remotepb.Frame))
	if status.Code(err) == codes.Unimplemented {
		return nil
	}
	return err
}

// permits reports whether this node may dial address.
func (s *prober) permits(address string) bool {
	return s.config.DialFilter == nil || s.config.DialFilter(address) == nil
}

// report returns the latest report about this node from the node at address.
func (s *prober) report(address string) (report, <-chan struct{}) {
	s.mu.Lock()
	defer s.mu.Unlock()
	w, said := s.reports[address]
	if !said {
		w.at = -1
	}
	return w, s.changes
}
