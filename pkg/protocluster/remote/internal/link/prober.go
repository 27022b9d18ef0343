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
	goProbe  func(target *suspect) // starts a probe goroutine; nil before Open
	suspects map[string]*suspect   // by address
	reports  map[string]report     // reports from other nodes, by their addresses
	changes  chan struct{}         // closed and replaced on every change
}

// suspect is an address that this node may be unable to dial.
type suspect struct {
	address     string
	triggeredAt time.Duration // when it was last suspected
	failure     diagnosis     // why dialing fails; zero until confirmed
	trigger     trigger       // the greatest of the reasons to probe it
	othersTold  bool          // the other nodes have been told
}

// An trigger is a reason to probe an address. A timeout may only mean that connecting is slow, and each report of one starts further
// probes that are just as slow. So a probe reports a timeout only where that starts probes of a lesser origin, and the chain ends.
type trigger int

const (
	peerCannotDialUs trigger = iota // the node has said that it cannot dial this one; nobody is told of a timeout
	thirdPartyFailed                // another node cannot dial it; only the node itself is told
	ownDialFailed                   // a dial of this node is slow or has failed; all nodes are told
	peerRequest                     // like ownDialFailed, but the node itself has asked for the probe and is waiting for the result
)

// setGoProbe sets the function that starts a probe. A nil function disables probing.
func (p *prober) setGoProbe(goProbe func(target *suspect)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.goProbe = goProbe
}

// notifyChange wakes the goroutines that are waiting for a change. The caller must hold s.mu.
func (p *prober) notifyChange() {
	close(p.changes)
	p.changes = make(chan struct{})
}

// startProbe marks address as suspect and starts probing it.
func (p *prober) startProbe(address string, reason trigger) {
	if strings.HasPrefix(address, ClientPrefix) || address == p.node.Address() {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	target := p.suspects[address]
	if target == nil && p.goProbe != nil && len(p.suspects) < maxSuspects {
		target = &suspect{address: address}
		p.suspects[address] = target
		p.goProbe(target)
	}
	if target != nil {
		target.triggeredAt, target.trigger = p.clock.elapsed(), max(target.trigger, reason)
	}
}

// probeLoop dials a suspect address until an attempt succeeds or the result no longer
// matters.
func (p *prober) probeLoop(ctx context.Context, target *suspect) {
	var told *session // carried the last report to the suspect node
	for attempt, step := 1, 1; ; attempt, step = attempt+1, step+1 {
		known, err := false, error(nil)
		if attempt == 1 {
			if l := p.table.route(target.address).link; l != nil {
				known, err = l.awaitDial(ctx)
			}
		}
		if !known {
			err = p.dialOnce(ctx, target.address)
		}
		if err == nil || ctx.Err() != nil || !p.stillNeeded(target) {
			p.finishProbe(target, err == nil)
			return
		}
		if timedOut := status.Code(err) == codes.DeadlineExceeded; attempt > 1 || timedOut {
			if to := p.reportFailure(target, diagnose(err), timedOut); to != nil && to != told {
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
func (p *prober) stillNeeded(target *suspect) bool {
	p.mu.Lock()
	since := p.clock.elapsed() - target.triggeredAt
	p.mu.Unlock()
	if l := p.table.route(target.address).link; l != nil && !l.isClosed() || since < minProbeDuration {
		return true
	}
	return since < reportTTL && p.mayDial(target.address)
}

// finishProbe stops probing d. If the address turned out to be reachable, drop notifies its
// node, provided that the node asked or was previously told otherwise.
func (p *prober) finishProbe(target *suspect, reachable bool) {
	p.mu.Lock()
	delete(p.suspects, target.address)
	logged := target.failure.text != ""
	asked := target.trigger == peerRequest
	if reachable && logged && p.reports[target.address].dialError != "" {
		delete(p.reports, target.address) // dialing was slow or failed in both directions, so the other node may be about to succeed too
	}
	p.notifyChange()
	p.mu.Unlock()
	if !reachable {
		return
	}
	if logged {
		p.node.Logger().Info("remote: peer is reachable again", "peer", target.address)
	}
	if to := p.table.anySession(target.address); to != nil && (logged || asked) {
		to.control.push(&remotepb.Signal{Kind: remotepb.Signal_REACHED, Address: target.address})
	}
}

// reportFailure records that d is unreachable, logs it, and notifies the node itself. The first
// time, it also notifies the other nodes so that they probe too. After a timeout, d's
// origin limits both. It returns the session over which it notified the node, or nil.
func (p *prober) reportFailure(target *suspect, why diagnosis, timedOut bool) *session {
	p.mu.Lock()
	first := target.failure.text == ""
	target.failure = why
	if first {
		p.notifyChange()
	}
	tellNode := why.side != localProcess && (!timedOut || target.trigger >= thirdPartyFailed)
	tellOthers := tellNode && !target.othersTold && (!timedOut || target.trigger >= ownDialFailed)
	target.othersTold = target.othersTold || tellOthers
	p.mu.Unlock()
	p.warnings.warn("peer is unreachable", target.address, why)
	p.table.useInbound(target.address, why)
	if !tellNode {
		return nil
	}
	to := p.table.anySession(target.address)
	if to != nil {
		to.control.push(unreachableReport(target.address, why.text))
	}
	if !tellOthers {
		return to
	}
	sessions, _ := p.table.snapshot()
	for _, other := range sessions {
		if !other.Client && other.Address != target.address {
			other.control.push(probeRequest(target.address))
		}
	}
	return to
}

// handleSignal handles a reachability report from another node.
func (p *prober) handleSignal(from *session, signal *remotepb.Signal) {
	own := p.node.Address()
	switch {
	case from.Client && signal.Address == own:
		return // a client may be on any network
	case signal.Address != own:
		reason := thirdPartyFailed
		if signal.Address == from.Address {
			reason = peerRequest
		}
		if p.isSuspect(signal.Address) || p.mayDial(signal.Address) && (reason == peerRequest || p.table.anySession(signal.Address) != nil) {
			p.startProbe(signal.Address, reason)
		}
		return
	case signal.Kind == remotepb.Signal_REACHED:
		p.recordReport(from, "")
		return
	}
	why := signal.Failure.GetText()
	if why == "" {
		why = "no reason given"
	}
	p.recordReport(from, why)
	p.startProbe(from.Address, peerCannotDialUs) // ignore the report if the reporter is unreachable itself
	p.warnings.warn("peer cannot reach this node", from.Address, diagnose(status.Error(codes.Unavailable, why)), "address", own)
}

func (p *prober) isSuspect(address string) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.suspects[address] != nil
}

func (p *prober) recordReport(from *session, dialError string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.reports[from.Address] = report{at: p.clock.elapsed(), dialError: dialError, via: from}.following(p.reports[from.Address])
	p.notifyChange()
}

// expireReports discards old reports, and wakes the waiters as long as any reports or suspects
// remain.
func (p *prober) expireReports(now time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.reports)+len(p.suspects) == 0 {
		return
	}
	maps.DeleteFunc(p.reports, func(_ string, r report) bool { return now-r.at > reportTTL })
	p.notifyChange()
}

// unreachable returns a non-nil result if most peers have confirmed that they cannot dial
// this node. Reports from peers that are themselves unreachable are ignored, unless those
// peers reject this node's certificate.
func (p *prober) unreachable(peers map[string]bool) (why *UnreachableError, changed <-chan struct{}) {
	p.mu.Lock()
	defer p.mu.Unlock()
	result := &UnreachableError{Address: p.node.Address()}
	for address, r := range p.reports {
		if target := p.suspects[address]; r.confirmed && (target == nil || target.failure.side == certificateRefused) {
			result.add(address, r.dialError)
			peers[address] = true
		}
	}
	for address, target := range p.suspects {
		if target.failure.side == certificateRefused && !p.reports[address].confirmed {
			result.add(address, target.failure.String())
			peers[address] = true
		}
	}
	result.Others = len(peers)
	if 2*result.Nodes <= result.Others {
		return nil, p.changes
	}
	return result, p.changes
}

// dialOnce opens a new connection to address and returns any error. It calls a nonexistent
// method, so an Unimplemented response counts as success. If connecting times out, a later
// call can finish the attempt.
func (p *prober) dialOnce(ctx context.Context, address string) error {
	briefly, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	conn, err := p.attempts.Connect(briefly, address, func(address string) (*grpc.ClientConn, error) {
		return newClient(address, p.config.Dial, clientTLS(p.config.TLS))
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

// mayDial reports whether this node may dial address.
func (p *prober) mayDial(address string) bool {
	return p.config.DialFilter == nil || p.config.DialFilter(address) == nil
}

// latestReport returns the latest report about this node from the node at address.
func (p *prober) latestReport(address string) (report, <-chan struct{}) {
	p.mu.Lock()
	defer p.mu.Unlock()
	latest, said := p.reports[address]
	if !said {
		latest.at = -1
	}
	return latest, p.changes
}
