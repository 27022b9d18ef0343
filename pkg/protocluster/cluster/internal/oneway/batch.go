package oneway

import (
	"errors"
	"fmt"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/window"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/clusterpb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
)

// forwardedPrefix precedes the target of a forwarded message in a batch. It is part of the wire protocol.
const forwardedPrefix = "forwarded!"

// target returns the target of p in a batch, by which the host tells the sender's queues apart.
func (k key) target(p *wire.EncodedMessage) string {
	if k.forwarded {
		return forwardedPrefix + p.Target
	}
	return p.Target
}

// encode returns the encoding of b.
func (c *hostSender) encode(b *batch) []byte {
	defer c.encoder.Reset()
	for k, p := range b.All() {
		if p.Size() > c.limit || c.isRevoked(p) {
			p = c.placeholder(p)
		}
		own := *p // Add may take the payload from its argument
		own.Target = k.target(p)
		c.encoder.Add(&own)
	}
	c.encoder.Seal()
	encoded, _ := wire.BatchOf(c.encoder.AppendFrame(make([]byte, 0, c.encoder.FrameSize())))
	return encoded
}

// placeholder stands in for a message that is revoked, or is too large for the member and would keep its batch from arriving.
// It has no type, so the member rejects it when its turn comes.
func (c *hostSender) placeholder(p *wire.EncodedMessage) *wire.EncodedMessage {
	empty := &wire.EncodedMessage{Target: p.Target}
	_ = empty.Pack(c.Remote.Types(), new([]byte), new(wire.Raw), c.limit) // an identity is far shorter than any limit
	return empty
}

// decode returns the ack on b that reply holds.
func (c *hostSender) decode(b *batch, reply *clusterpb.SendsReply) (verdict window.Ack) {
	for _, e := range reply.GetExceptions() {
		err := window.ErrElsewhere
		switch e.GetReason() {
		case clusterpb.SendsReply_Exception_FULL:
			err = window.ErrFull
		case clusterpb.SendsReply_Exception_REJECTED:
			err = c.rejection(b, e)
		case clusterpb.SendsReply_Exception_ELSEWHERE:
		}
		verdict = append(verdict, window.Nack{Index: int(e.GetIndex()), Err: err})
	}
	return verdict
}

// rejection returns why the member has rejected a message of b.
func (c *hostSender) rejection(b *batch, e *clusterpb.SendsReply_Exception) error {
	for _, p := range b.All() {
		if p.Size() > c.limit {
			return wire.Fault(wire.ErrTooLarge, "message of %d bytes exceeds the limit of %d on %s; raise WithMaxMessageBytes there",
				p.Size(), c.limit, c.address)
		}
		break // such a message is alone in its batch
	}
	if err := c.Remote.Types().UnpackReason(e.GetFailure()); err != nil {
		return err
	}
	return fmt.Errorf("cluster: %s rejected the message: %w", c.address, actor.ErrPermanent)
}

// encodeAck is the inverse of hostSender.decode.
func encodeAck(types *wire.Types, verdict window.Ack) *clusterpb.SendsReply {
	reply := &clusterpb.SendsReply{Outcome: clusterpb.SendsReply_JUDGED}
	for _, e := range verdict {
		encoded := &clusterpb.SendsReply_Exception{Index: uint32(e.Index)}
		switch {
		case errors.Is(e.Err, window.ErrFull):
			encoded.Reason = clusterpb.SendsReply_Exception_FULL
		case !errors.Is(e.Err, window.ErrElsewhere):
			encoded.Reason, encoded.Failure = clusterpb.SendsReply_Exception_REJECTED, types.PackReason(e.Err)
		}
		reply.Exceptions = append(reply.Exceptions, encoded)
	}
	return reply
}
