package remote

import (
	"log/slog"
	"strings"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/logs"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/remotepb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
	"github.com/protocluster/workshop/pkg/protocluster/remote/internal/link"
)

// inbound implements link.Node for a Remote.
type inbound struct{ *Remote }

// Receive delivers each message in a batch to its actor. It returns a bounce for each
// undeliverable message and continues with the rest.
func (r inbound) Receive(from link.Peer, batch *wire.Reader) (bounces []*remotepb.Signal) {
	for batch.Next() {
		if batch.DeliverRun(r.system.Internal(hooks.Key{})) {
			continue
		}
		m, err := batch.Message()
		if err == nil {
			err = r.deliverMessage(from, m)
		} else {
			err = r.undecodable(m, err)
		}
		if err != nil {
			bounces = append(bounces, r.endpoint.Bounce(m, err))
		}
	}
	return bounces
}

// undecodable handles a message that could not be decoded. If it is a reply, the waiting
// caller gets ErrReplyLost.
func (r inbound) undecodable(m wire.Message, err error) error {
	lost := wire.ReplyFailure(nil, err)
	if !actor.Internal(hooks.Key{}).IsFuture(actor.NewPID("", m.To)) || r.system.Receive(m.To, actor.Envelope{Message: lost}) != nil {
		return err
	}
	return lost
}

func (r inbound) deliverMessage(from link.Peer, m wire.Message) (err error) {
	defer func() {
		if v := recover(); v != nil {
			logs.Panic(r.system.Logger(), "remote: delivering a message panicked", v, "to", m.To)
			err = wire.Fault(ErrMalformed, "panic while delivering a message: %v", v)
		}
	}()
	stop, isStop := m.Message.(*actor.Stop)
	_, isPoison := m.Message.(*actor.PoisonPill)
	if isStop || isPoison {
		if err := r.mayStop(from.Address); err != nil {
			return err
		}
	}
	if isStop {
		r.system.ReceiveSystem(m.To, stop)
		return nil
	}
	return r.system.Receive(m.To, m.Envelope)
}

// mayStop returns nil if the node at address may stop this node's actors, and otherwise
// an error that matches [ErrForbidden]. See statics.WithMembership and
// [Config.ClientsMayStop]. An actor that relays stop messages must call it too.
func (r *Remote) mayStop(address string) error {
	c := r.config
	switch {
	case c.ClientsMayStop, address == r.Address(), address == localAddress, address == "":
		return nil
	case strings.HasPrefix(address, link.ClientPrefix):
		return wire.Fault(ErrForbidden, "clients may not stop actors on %s; set Config.ClientsMayStop there to allow it", r.Address())
	case c.isMember != nil && !c.isMember(address):
		return wire.Fault(ErrForbidden, "%s is not a cluster member and may not stop actors on %s; "+
			"join the cluster, or set Config.ClientsMayStop there", address, r.Address())
	}
	return nil
}

// GaveUp notifies interested handlers that a caller at address has stopped waiting.
func (r inbound) GaveUp(address, requester string) {
	r.system.Internal(hooks.Key{}).GaveUp(actor.NewPID(address, requester))
}

// Logger implements link.Node.
func (r inbound) Logger() *slog.Logger { return r.system.Logger() }
