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

// UnreachableError is the error reported when other nodes cannot dial this node's address.
type UnreachableError struct {
	Address string
	Nodes   int    // number of nodes that cannot dial it
	Others  int    // number of peers, including those in Nodes
	Node    string // one of the nodes that cannot dial it
	Cause   string // that node's error
}

func (u *UnreachableError) add(node, why string) {
	u.Nodes++
	if u.Node == "" || node < u.Node {
		u.Node, u.Cause = node, why
	}
}

func (u *UnreachableError) Error() string {
	return fmt.Sprintf("remote: %d of %d nodes cannot dial "+
		"this node at %s; %s reports: %s", u.Nodes, u.Others, u.Address, u.Node, u.Cause)
}

// Unwrap returns ErrUnreachable.
func (u *UnreachableError) Unwrap() error { return wire.ErrUnreachable }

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

// Connected reports whether this node has an outbound connection to address.
func (e *Endpoint) Connected(address string) bool {
	l := e.table.route(address).link
	if l == nil {
		return false
	}
	s, _ := l.peer()
	return s != nil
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
	if l := e.table.route(address).link; l != nil {
		if s, _ := l.peer(); s == nil {
			l.close(wire.Fault(wire.ErrUnreachable, "cannot dial %s: %v", address, reason), 0)
		}
	}
}

// CheckDialBack asks the node at address to dial this one, and returns true once it has. If the
// node reports no result in time, CheckDialBack returns false and a nil error.
func (e *Endpoint) CheckDialBack(ctx context.Context, address string) (bool, error) {
	l, err := e.Link(address, false)
	if err != nil {
		return false, err
	}
	s, err := l.awaitSession(ctx)
	if err != nil {
		return false, err
	}
	askedAt := e.elapsed()
	// repeat, since the peer may not know this node yet
	timeout, again := time.NewTimer(2*probeTimeout), time.NewTicker(minProbeBackoff)
	defer timeout.Stop()
	defer again.Stop()
	for mustAsk := true; ; {
		if mustAsk {
			mustAsk = false
			s.control.push(probeRequest(e.node.Address()))
		}
		report, changed := e.prober.latestReport(address)
		switch {
		case report.dialError == "" && report.at >= max(0, askedAt-probeTimeout): // a slow dial can succeed between two calls
			return true, nil
		case report.at >= askedAt:
			return false, &UnreachableError{Address: e.node.Address(), Nodes: 1, Others: 1, Node: address, Cause: report.dialError}
		}
		select {
		case <-changed:
		case <-again.C:
			mustAsk = true
		case <-timeout.C:
			if report.at >= 0 { // the peer supports the request and is still trying
				return false, &UnreachableError{
					Address: e.node.Address(), Nodes: 1, Others: 1, Node: address,
					Cause: cmp.Or(report.dialError, "it has not connected yet"),
				}
			}
			return false, nil
		case <-ctx.Done():
			return false, context.Cause(ctx)
		}
	}
}

// awaitSession waits until the link has a session.
func (l *Link) awaitSession(ctx context.Context) (*session, error) {
	for pause := time.Millisecond; ; pause = min(2*pause, 50*time.Millisecond) {
		if s, _ := l.peer(); s != nil {
			return s, nil
		}
		timer := time.NewTimer(pause)
		select {
		case <-timer.C:
		case <-l.done:
			return nil, l.Explain()
		case <-ctx.Done():
			return nil, errors.Join(context.Cause(ctx), l.Explain())
		}
	}
}

// awaitDial waits for the result of a dial that is already in progress, if there is one.
// Reusing that result avoids adding load when many nodes are slow at once.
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
		timer := time.NewTimer(pause)
		select {
		case <-timer.C:
		case <-ctx.Done():
			timer.Stop()
			return true, status.FromContextError(ctx.Err()).Err()
		}
	}
}
