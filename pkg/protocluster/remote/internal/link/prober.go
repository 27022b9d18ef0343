package link

import (
	"context"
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

// A prober finds out which nodes this node cannot dial, and tells them, because a node can't notice by itself that others can't reach it.
// An existing connection proves nothing here: a certificate may have expired or a firewall may have changed since it was opened.
//
// Suppose that this node's attempt to dial node B is slow or fails:
//
//  1. startProbe makes B a suspect, and starts a goroutine, probeLoop, that keeps dialing it.
//  2. While that fails, reportFailure tells B, over any session that the two still have. It also asks the other nodes to probe B.
//  3. Those nodes report their own failures to B. If most of B's peers do, B concludes that it is unreachable; see report.go.
//  4. When a dial succeeds, finishProbe tells B so. The probe also ends when its result is no longer needed.
type prober struct {
	config   *Config
	node     Node
	clock    *clock
	table    *table
	warnings *warningLog

	attempts dialing.Attempts // lets a slow attempt to connect continue, so that the next attempt can use its result

	mu       sync.Mutex
	goProbe  func(target *suspect) // runs probeLoop on a new goroutine; nil unless the endpoint is open
	suspects map[string]*suspect   // the addresses that are being probed
	reports  map[string]report     // what other nodes have reported about dialing this one, by their addresses
	changes  chan struct{}         // closed and replaced when suspects or reports change
}

// A suspect is an address that this node may be unable to dial. Its fields are guarded by prober.mu.
type suspect struct {
	address     string
	triggeredAt time.Duration // when a probe was last called for, on the endpoint's clock
	trigger     trigger       // the highest of the reasons to probe it
	failure     diagnosis     // why dialing fails; zero until reportFailure
	othersTold  bool          // the other nodes have been asked to probe it
}

// A trigger is the reason for a probe. It determines which nodes are told if the probe times out.
//
// A timeout may only mean that the network is slow, and each report starts further probes, which time out too. To keep that from
// going on forever, a timeout is reported only to nodes whose resulting probes will have a lower trigger.
type trigger int

const (
	peerCannotDialUs trigger = iota // the suspect has reported that it can't dial this node; no node is told
	thirdPartyFailed                // another node can't dial the suspect; only the suspect is told
	ownDialFailed                   // this node's own dial was slow or has failed; all nodes are told
	peerRequest                     // the suspect has asked to be dialed, and waits for the result; all nodes are told
)

const (
	slowDial     = 300 * time.Millisecond // a slower connection attempt triggers a probe
	probeTimeout = time.Second            // how long a probe waits for a connection, and then for its response

	minProbeBackoff  = 250 * time.Millisecond // between two attempts of a probe
	maxProbeBackoff  = 2 * time.Second
	minProbeDuration = 1500 * time.Millisecond // a probe that keeps failing continues for at least this long
	reportTTL        = 10 * time.Second        // how long a report or a request from another node remains valid
	maxSuspects      = 1024
)

// startProbe makes address a suspect, and starts probing it. If a probe is already running, it only records the new reason.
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
		target.triggeredAt = p.clock.elapsed()
		target.trigger = max(target.trigger, reason)
	}
}

// probeLoop dials a suspect until an attempt succeeds, or the result no longer matters.
func (p *prober) probeLoop(ctx context.Context, target *suspect) {
	var lastReportedOver *session
	err := p.firstAttempt(ctx, target.address)
	mayBeFluke := true
	for backoffStep := 1; err != nil && ctx.Err() == nil && p.stillNeeded(target); backoffStep++ {
		// One quick failure may be chance, so it takes a second attempt to report it. A timeout has already lasted long enough.
		if timedOut := status.Code(err) == codes.DeadlineExceeded; timedOut || !mayBeFluke {
			reportedOver := p.reportFailure(target, diagnose(err), timedOut)
			if reportedOver != nil && reportedOver != lastReportedOver {
				// The suspect believes only a second report over the same session, so retry soon.
				lastReportedOver = reportedOver
				backoffStep = 1
			}
		}
		mayBeFluke = false

		select {
		case <-time.After(backoff.Delay(backoffStep, minProbeBackoff, maxProbeBackoff)):
		case <-ctx.Done():
		}
		err = p.dialOnce(ctx, target.address)
	}
	p.finishProbe(target, err == nil)
}

// firstAttempt is like dialOnce. But if the link to address is already dialing, it waits for that result instead, which avoids adding
// load when many nodes are slow at once.
func (p *prober) firstAttempt(ctx context.Context, address string) error {
	if l := p.table.route(address).link; l != nil {
		if wasDialing, err := l.awaitDial(ctx); wasDialing {
			return err
		}
	}
	return p.dialOnce(ctx, address)
}

// dialOnce opens a new connection to address, and returns nil if a gRPC server answers there. To get an answer, it calls a method that
// doesn't exist, so the status Unimplemented counts as success.
func (p *prober) dialOnce(ctx context.Context, address string) error {
	connectCtx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	conn, err := p.attempts.Connect(connectCtx, address, func(address string) (*grpc.ClientConn, error) {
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

// stillNeeded reports whether target is still worth probing, because this node has a link to it, or the probe was called for recently.
func (p *prober) stillNeeded(target *suspect) bool {
	p.mu.Lock()
	sinceTrigger := p.clock.elapsed() - target.triggeredAt
	p.mu.Unlock()

	l := p.table.route(target.address).link
	hasLink := l != nil && !l.isClosed()
	if hasLink || sinceTrigger < minProbeDuration {
		return true
	}
	return sinceTrigger < reportTTL && p.mayDial(target.address)
}

// reportFailure records and logs that target can't be dialed, and tells target itself. Once per probe, it also asks the other nodes to
// probe target. It returns the session over which it has told target, or nil.
func (p *prober) reportFailure(target *suspect, why diagnosis, timedOut bool) *session {
	p.mu.Lock()
	isFirstFailure := target.failure.text == ""
	target.failure = why
	if isFirstFailure {
		p.notifyChange()
	}

	// No node is told if this process can't open any connection. After a timeout, the trigger decides which ones are.
	tellTarget := why.side != localProcess && (!timedOut || target.trigger >= thirdPartyFailed)
	tellOthers := tellTarget && !target.othersTold && (!timedOut || target.trigger >= ownDialFailed)
	target.othersTold = target.othersTold || tellOthers
	p.mu.Unlock()

	p.warnings.warn("peer is unreachable", target.address, why)
	p.table.useInbound(target.address, why) // if target has dialed this node, send its messages over that session instead
	if !tellTarget {
		return nil
	}

	toTarget := p.table.anySession(target.address)
	if toTarget != nil {
		toTarget.control.push(unreachableReport(target.address, why.text))
	}
	if tellOthers {
		sessions, _ := p.table.snapshot()
		for _, other := range sessions {
			if !other.Client && other.Address != target.address {
				other.control.push(probeRequest(target.address))
			}
		}
	}
	return toTarget
}

// finishProbe removes a suspect. If it has turned out to be reachable, finishProbe tells it so, provided that it has asked for the probe
// or that the probe had failed before.
func (p *prober) finishProbe(target *suspect, reachable bool) {
	p.mu.Lock()
	delete(p.suspects, target.address)
	hadFailed := target.failure.text != ""
	wasRequested := target.trigger == peerRequest
	if reachable && hadFailed && p.reports[target.address].dialError != "" {
		// Dialing has failed in both directions, and now works in this one. The peer's report of its own failure is probably out of date.
		delete(p.reports, target.address)
	}
	p.notifyChange()
	p.mu.Unlock()
	if !reachable {
		return
	}

	if hadFailed {
		p.node.Logger().Info("remote: peer is reachable again", "peer", target.address)
	}
	if s := p.table.anySession(target.address); s != nil && (hadFailed || wasRequested) {
		s.control.push(&remotepb.Signal{Kind: remotepb.Signal_REACHED, Address: target.address})
	}
}

// handleSignal handles a signal from another node's prober. A signal about this node's own address reports the result of dialing it.
// One about any other address is a request to probe that.
func (p *prober) handleSignal(from *session, signal *remotepb.Signal) {
	switch {
	case signal.Address != p.node.Address():
		p.handleProbeRequest(from, signal.Address)
	case !from.Client: // a client may be on any network, so its result says nothing about this node
		p.handleReport(from, signal)
	}
}

// handleProbeRequest probes address at another node's request. A node may ask for its own address. A third node's address is probed only
// if it is already a suspect, or this node is connected to it, which limits the load on a slow network.
func (p *prober) handleProbeRequest(from *session, address string) {
	reason := thirdPartyFailed
	if address == from.Address {
		reason = peerRequest
	}
	isRelevant := reason == peerRequest || p.table.anySession(address) != nil
	if p.isSuspect(address) || p.mayDial(address) && isRelevant {
		p.startProbe(address, reason)
	}
}

// setGoProbe sets the function that starts a probe's goroutine. A nil function disables probing.
func (p *prober) setGoProbe(goProbe func(*suspect)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.goProbe = goProbe
}

// notifyChange wakes the goroutines that wait on p.changes. The caller must hold p.mu.
func (p *prober) notifyChange() {
	close(p.changes)
	p.changes = make(chan struct{})
}

func (p *prober) isSuspect(address string) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.suspects[address] != nil
}

// mayDial reports whether this node may dial address.
func (p *prober) mayDial(address string) bool {
	return p.config.DialFilter == nil || p.config.DialFilter(address) == nil
}
