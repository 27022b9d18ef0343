package cluster

import (
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/clusterpb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/statepb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/grains"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
)

// This file decides what call filters see of the library's own traffic. Control
// messages are hidden. A publication carries an application message, so filters
// see that message in its place.

// skipsOutgoing reports whether message is hidden from outgoing filters.
func skipsOutgoing(message any) bool {
	switch message.(type) {
	case *clusterpb.Subscriptions, *statepb.Look, *statepb.Reminder:
		return true
	}
	return grains.IsPrivate(message)
}

// isTick reports whether message is periodic work of the library, which the request
// counts leave out.
func isTick(message any) bool {
	switch message.(type) {
	case *statepb.Look, *statepb.Reminder:
		return true
	}
	return false
}

// skipsIncoming reports whether the message of ctx is hidden from incoming
// filters. It never trusts the type of a message that can arrive over the network,
// because any peer could send such a message to an application's actor.
func skipsIncoming(ctx actor.Context) bool {
	if _, ok := ctx.Message().(*clusterpb.Publication); ok {
		return false
	}
	return isLifecycle(ctx.Message()) || grains.IsPrivate(ctx.Message()) || grains.IsPrivate(ctx.Actor())
}

// unwrap prepares call for the filters. If its message carries an encoded
// application message, unwrap moves the carrier aside and decodes the payload
// into call.Message.
func (n *node) unwrap(call *Call) (err error) {
	switch m := call.Message.(type) {
	case *clusterpb.Publication:
		call.carrier = m
		call.Message, err = n.remote.Types().Decode(m.GetType(), m.GetPayload())
	case *wire.Raw:
		call.carrier = m
		call.Message, err = n.remote.Types().Decode(m.Type, m.Payload)
	}
	return err
}

// outbound returns the message to deliver once the filters have run.
func (c *Call) outbound() any {
	if c.carrier != nil {
		return c.carrier
	}
	return c.Message
}
