package link

import (
	"cmp"
	"maps"
	"strings"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/remotepb"
)

// A report is another node's latest statement on whether it can dial this node. The prober keeps one for each peer, and concludes that
// this node is unreachable if most peers have a confirmed failure.
//
// One failure proves nothing, because it may be left over from a network partition: the dial may have begun before the partition
// healed, or the report may have been held up by it. The report's arrival does prove that the partition is over. A failure is
// therefore confirmed by a later one over the same session, once the leftovers have had time to arrive.
type report struct {
	at             time.Duration // when it arrived, on the endpoint's clock
	dialError      string        // the peer's error, or "" if it has succeeded
	via            *session      // the session that carried it
	firstFailureAt time.Duration // when via carried the first of the consecutive failures
	confirmed      bool          // dialing has failed although the network was working
}

// handleReport handles a peer's report on whether it can dial this node.
func (p *prober) handleReport(from *session, signal *remotepb.Signal) {
	if signal.Kind == remotepb.Signal_REACHED {
		p.recordReport(from, "")
		return
	}

	dialError := cmp.Or(signal.Failure.GetText(), "no reason given")
	p.recordReport(from, dialError)
	p.startProbe(from.Address, peerCannotDialUs) // if this node can't dial the peer either, the fault may be the peer's
	why := diagnose(status.Error(codes.Unavailable, dialError))
	p.warnings.warn("peer cannot reach this node", from.Address, why, "address", signal.Address)
}

// recordReport replaces the report of the peer of from. dialError is empty if the peer has succeeded.
func (p *prober) recordReport(from *session, dialError string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	latest := report{at: p.clock.elapsed(), dialError: dialError, via: from}
	p.reports[from.Address] = latest.following(p.reports[from.Address])
	p.notifyChange()
}

// following returns r with firstFailureAt and confirmed filled in, given the same peer's previous report.
func (r report) following(previous report) report {
	r.firstFailureAt = r.at
	if r.dialError == "" || previous.dialError == "" {
		return r
	}
	if r.via == previous.via {
		r.firstFailureAt = previous.firstFailureAt
	}
	r.confirmed = previous.confirmed || r.at-r.firstFailureAt >= r.maxLag()
	return r
}

// maxLag returns how long after the first report a failure like r's can still be left
// over from a partition.
func (r report) maxLag() time.Duration {
	if strings.Contains(normalizeRefusal(r.dialError), connectionRefused) {
		return minProbeBackoff // the dial got a response, so only the report can be late
	}
	return probeTimeout
}

// unreachable returns a non-nil error if most peers can't dial this node. The argument has the addresses of the connected peers, and
// unreachable adds those of any others that it counts. The channel is closed when the result may have changed.
func (p *prober) unreachable(peers map[string]bool) (why *UnreachableError, changed <-chan struct{}) {
	p.mu.Lock()
	defer p.mu.Unlock()
	result := &UnreachableError{Address: p.node.Address()}

	// Count the confirmed failures. If this node can't dial the reporter either, the fault may be the reporter's, so its report doesn't
	// count, unless the reason is that it rejects this node's certificate.
	for address, r := range p.reports {
		if target := p.suspects[address]; r.confirmed && (target == nil || target.failure.side == certificateRefused) {
			result.add(address, r.dialError)
			peers[address] = true
		}
	}

	// A peer that rejects this node's certificate may have no session over which to report, so it counts without a report.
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

// latestReport returns the latest report from the node at address, and a channel that is closed when that may have changed. If there is
// no report, the result has a negative time.
func (p *prober) latestReport(address string) (report, <-chan struct{}) {
	p.mu.Lock()
	defer p.mu.Unlock()
	latest, ok := p.reports[address]
	if !ok {
		latest.at = -1
	}
	return latest, p.changes
}

// expireReports discards the reports that are older than reportTTL. The endpoint calls it at each heartbeat. While there are reports
// or suspects, it also wakes those who wait for a change, because the set of connected peers may have changed.
func (p *prober) expireReports(now time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.reports)+len(p.suspects) == 0 {
		return
	}
	maps.DeleteFunc(p.reports, func(_ string, r report) bool { return now-r.at > reportTTL })
	p.notifyChange()
}
