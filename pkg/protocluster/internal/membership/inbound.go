package membership

import (
	"context"
	"fmt"
	"slices"

	"google.golang.org/grpc/codes"

	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/seatpb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/sealedview"
)

// listener is the part of Membership that streams use. Its methods are called
// concurrently and do not block.
type listener interface {
	// View returns this node's current ID and view.
	View() (self string, view *sealedview.View)
	// handleMessage handles a message addressed to the member to. It returns an error if the
	// message is invalid.
	handleMessage(from *sealedview.Member, to string, f *seatpb.Frame) error
	// handleExit handles a parent's report that its child has exited, authenticated by the
	// parent's secret. It returns the number of members that ran in that process.
	handleExit(secret string) int
}

// inbound handles the frames received on one incoming or outgoing stream.
type inbound struct {
	listener
	config  *Config
	service *Service           // keeps the counters
	dialed  string             // the address dialed, or "" for an incoming stream
	from    *sealedview.Member // the sender, or nil before Hello
}

// take handles a frame. An error closes the stream.
func (e *inbound) take(ctx context.Context, f *seatpb.Frame) (err error) {
	defer func() {
		if v := recover(); v != nil {
			err = e.service.violation("panic", codes.Internal, "panic while handling a frame: %v", v)
		}
	}()
	hello := f.GetHello()
	switch {
	case hello != nil:
		return e.greet(ctx, hello)
	case e.from == nil:
		return e.service.violation("no greeting", codes.InvalidArgument, "the first frame must be Hello")
	}
	e.service.received.Add(1)
	return e.handleMessage(e.from, f.GetTo(), f)
}

// greet validates a Hello and records the sender of subsequent frames.
func (e *inbound) greet(ctx context.Context, h *seatpb.Hello) error {
	if e.from != nil && e.from.Address != h.GetAddress() {
		return e.service.violation("foreign address", codes.PermissionDenied,
			"peer changed its address from %s to %.100q", e.from.Address, h.GetAddress())
	}
	if err := e.checkHello(ctx, h); err != nil {
		return err
	}
	e.from = &sealedview.Member{ID: h.GetMember(), Address: h.GetAddress()}
	return nil
}

// checkHello validates a Hello. For an incoming stream, ctx identifies the RPC.
func (e *inbound) checkHello(ctx context.Context, h *seatpb.Hello) error {
	self, _ := e.View()
	switch {
	case h.GetVersion() != version:
		return e.service.violation("wrong version", codes.FailedPrecondition,
			"peer uses protocol version %d, but this node uses version %d; upgrade the older node", h.GetVersion(), version)
	case h.GetCluster() != e.config.Name:
		return e.service.violation("wrong cluster", codes.FailedPrecondition,
			"peer belongs to cluster %.100q, but this node belongs to %q", h.GetCluster(), e.config.Name)
	case h.GetAddress() == e.config.Self.Address || h.GetMember() == self:
		return e.service.violation("foreign address", codes.PermissionDenied,
			"peer claims to be this node (%s)", e.config.Self.Address)
	}
	if err := checkSender(h.GetMember(), h.GetAddress()); err != nil {
		return e.service.violation("malformed hello", codes.InvalidArgument, "%v", err)
	}
	if err := e.verifyAddress(ctx, h.GetAddress()); err != nil {
		return e.service.violation("foreign address", codes.PermissionDenied, "%v", err)
	}
	return nil
}

// verifyAddress checks that a peer owns the address it claims.
func (e *inbound) verifyAddress(ctx context.Context, address string) error {
	if e.dialed == "" {
		return e.config.Verify(ctx, address)
	}
	if address != e.dialed { // TLS has authenticated only the dialed address
		return fmt.Errorf("node dialed at %s reports its address as %.100q", e.dialed, address)
	}
	return nil
}

// handleMessage implements listener. It drops messages addressed to another member, which were
// meant for an earlier member at this address.
func (m *Membership) handleMessage(from *sealedview.Member, to string, f *seatpb.Frame) error {
	if f.GetKnock() != nil && m.peers.aside.Load() {
		return nil
	}
	service, view := m.config.Service, m.current.Load().view
	trusted := view != nil && (view.Has(from.ID) || slices.Contains(view.Previous, from.ID))
	message, err := decode(f, trusted, m.store.parse)
	if err != nil {
		return service.violation("malformed", codes.InvalidArgument, "malformed frame: %v", err)
	}
	todo, outcome := m.hear(from, to, message)
	m.do(todo)
	switch outcome {
	case misdirected:
		_ = service.violation("misdirected", codes.OK, "")
	case foreign:
		return service.violation("foreign member", codes.PermissionDenied,
			"member %.100q is not at address %s", from.ID, from.Address)
	}
	return nil
}

// outcome is the result of handling a message.
type outcome uint8

const (
	heard outcome = iota
	misdirected
	foreign // the sender is not the member it claims to be
)

func (m *Membership) hear(from *sealedview.Member, to string, message sealedview.Message) (followUp, outcome) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if to != m.self.ID {
		return followUp{}, misdirected
	}
	if view := m.current.Load().view; view == nil {
		m.met = from.ID
		m.peers.dismissConflicts()
	} else if known, ok := view.Member(from.ID); ok && known.Address != from.Address {
		return followUp{}, foreign
	}
	return m.advance(sealedview.Received{From: from, Message: message}), heard
}
