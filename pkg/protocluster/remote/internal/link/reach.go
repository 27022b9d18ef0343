package link

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"google.golang.org/grpc/status"

	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
)

// This file answers the questions of package cluster about reachability. A member that others can't dial, as when it advertises the
// wrong address, can't serve their requests. It can't see that by itself, so it relies on its peers, which report whether their dials
// succeed. The prober collects those reports.

// Unreachable returns a non-nil result if most of this node's peers repeatedly report that
// they cannot dial it. The channel is closed when the result may have changed.
func (e *Endpoint) Unreachable() (why *UnreachableError, changed <-chan struct{}) {
	peers := make(map[string]bool)
	sessions, _ := e.table.snapshot()
	for _, s := range sessions {
		if !s.Client {
			peers[s.Address] = true
		}
	}
	return e.prober.unreachable(peers)
}

// UnreachableError is the error reported when other nodes cannot dial this node's address.
type UnreachableError struct {
	Address string
	Nodes   int    // number of nodes that cannot dial it
	Others  int    // number of peers, including those in Nodes
	Node    string // one of the nodes that cannot dial it
	Cause   string // that node's error
}

// add counts a node that can't dial this one. The error names the node with the lowest address, so that its text is stable.
func (u *UnreachableError) add(node, why string) {
	u.Nodes++
	if u.Node == "" || node < u.Node {
		u.Node, u.Cause = node, why
	}
}

func (u *UnreachableError) Error() string {
	return fmt.Sprintf("remote: %d of %d nodes cannot dial this node at %s; %s reports: %s", u.Nodes, u.Others, u.Address, u.Node, u.Cause)
}

// Unwrap returns ErrUnreachable.
func (u *UnreachableError) Unwrap() error { return wire.ErrUnreachable }

// CheckDialBack asks the node at address to dial this one, so that a member can check its own address. It has three outcomes:
//
//   - It returns true once the peer has succeeded.
//   - It returns an error if the peer has failed, or if this node can't connect to the peer.
//   - It returns false and a nil error if the peer reports nothing in time, and has not done so recently.
func (e *Endpoint) CheckDialBack(ctx context.Context, address string) (bool, error) {
	l, err := e.Link(address, false)
	if err != nil {
		return false, err
	}
	s, err := l.awaitSession(ctx)
	if err != nil {
		return false, err
	}

	// Repeat the request, since the peer ignores it as long as it doesn't know this node.
	askedAt := e.elapsed()
	timeout := time.After(2 * probeTimeout)
	askAgain := time.Tick(minProbeBackoff)
	s.control.push(probeRequest(e.node.Address()))

	for {
		report, changed := e.prober.latestReport(address) // report.at is negative if there is none
		failure := &UnreachableError{
			Address: e.node.Address(), Nodes: 1, Others: 1, Node: address, Cause: cmp.Or(report.dialError, "it has not connected yet"),
		}

		// A success from just before the request counts too, because a slow dial may have completed after the previous check gave up.
		isRecent := report.at >= max(0, askedAt-probeTimeout)
		switch {
		case report.dialError == "" && isRecent:
			return true, nil
		case report.at >= askedAt:
			return false, failure
		}

		select {
		case <-changed:
		case <-askAgain:
			s.control.push(probeRequest(e.node.Address()))
		case <-timeout:
			if report.at >= 0 { // the peer has reported earlier, so it does understand the request, and must still be trying
				return false, failure
			}
			return false, nil
		case <-ctx.Done():
			return false, context.Cause(ctx)
		}
	}
}

// Connected reports whether this node has an outbound connection to address.
func (e *Endpoint) Connected(address string) bool {
	l := e.table.route(address).link
	return l != nil && l.currentSession() != nil
}

// AwaitConnection waits until a pending connection to address is established or abandoned, or
// until ctx is done. It does not start a connection.
func (e *Endpoint) AwaitConnection(ctx context.Context, address string) {
	if l := e.table.route(address).link; l != nil {
		_, _ = l.awaitSession(ctx) // on failure, the senders get the error
	}
}

// Redirect rejects the messages queued for address, unless it is connected, so that their
// senders can route them elsewhere.
func (e *Endpoint) Redirect(address string, reason error) {
	if l := e.table.route(address).link; l != nil && l.currentSession() == nil {
		l.close(wire.Fault(wire.ErrUnreachable, "cannot dial %s: %v", address, reason), 0)
	}
}

// awaitSession polls until the link has a session. It fails if the link closes or ctx is done first.
func (l *Link) awaitSession(ctx context.Context) (*session, error) {
	for pause := time.Millisecond; ; pause = min(2*pause, 50*time.Millisecond) {
		if s := l.currentSession(); s != nil {
			return s, nil
		}
		select {
		case <-time.After(pause):
		case <-l.done:
			return nil, l.Explain()
		case <-ctx.Done():
			return nil, errors.Join(context.Cause(ctx), l.Explain())
		}
	}
}

// awaitDial reports whether the link is dialing. If so, it polls for up to probeTimeout, and also returns the result of that dial.
func (l *Link) awaitDial(ctx context.Context) (wasDialing bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	for pause := time.Millisecond; ; pause = min(2*pause, 50*time.Millisecond) {
		l.mu.Lock()
		state, err := l.state, l.err
		l.mu.Unlock()
		switch {
		case state == up:
			return wasDialing, nil
		case state != connecting:
			return wasDialing, err
		}

		wasDialing = true
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return true, status.FromContextError(ctx.Err()).Err()
		}
	}
}
