package oneway

import (
	"errors"
	"fmt"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/window"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/clusterpb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
)

// This file encodes one exchange: a sender sends a batch, and the host replies with an ack. The ack has a nack for each message that
// the host singles out as not taken. The wire protocol has its own words for these: an ack is a SendsReply whose outcome is JUDGED,
// and a nack is an Exception.

// forwardedPrefix precedes the target of a forwarded message in a batch. It is part of the wire protocol.
const forwardedPrefix = "forwarded!"

// target returns the target of p in a batch, by which the host tells the sender's queues apart.
func (k key) target(p *wire.EncodedMessage) string {
	if k.forwarded {
		return forwardedPrefix + p.Target
	}
	return p.Target
}

// encodeBatch returns the encoding of b.
func (hs *hostSender) encodeBatch(b *batch) []byte {
	defer hs.encoder.Reset()
	for k, p := range b.All() {
		if p.Size() > hs.limit || hs.isRevoked(p) {
			p = hs.placeholder(p)
		}
		own := *p // Add may take the payload from its argument
		own.Target = k.target(p)
		hs.encoder.Add(&own)
	}
	hs.encoder.Seal()
	encoded, _ := wire.BatchOf(hs.encoder.AppendFrame(make([]byte, 0, hs.encoder.FrameSize())))
	return encoded
}

// placeholder stands in for a message that is revoked, or is too large for the member and would keep its batch from arriving.
// It has no type, so the member rejects it when its turn comes.
func (hs *hostSender) placeholder(p *wire.EncodedMessage) *wire.EncodedMessage {
	empty := &wire.EncodedMessage{Target: p.Target}
	_ = empty.Pack(hs.Remote.Types(), new([]byte), new(wire.Raw), hs.limit) // an identity is far shorter than any limit
	return empty
}

// decodeAck returns the ack on b that reply holds.
func (hs *hostSender) decodeAck(b *batch, reply *clusterpb.SendsReply) (ack window.Ack) {
	for _, nack := range reply.GetExceptions() {
		err := window.ErrElsewhere
		switch nack.GetReason() {
		case clusterpb.SendsReply_Exception_FULL:
			err = window.ErrFull
		case clusterpb.SendsReply_Exception_REJECTED:
			err = hs.rejection(b, nack)
		case clusterpb.SendsReply_Exception_ELSEWHERE:
		}
		ack = append(ack, window.Nack{Index: int(nack.GetIndex()), Err: err})
	}
	return ack
}

// rejection returns why the member has rejected a message of b.
func (hs *hostSender) rejection(b *batch, nack *clusterpb.SendsReply_Exception) error {
	// Check only the first message, because one that is too large is alone in its batch. All is an iterator, so that takes a loop.
	for _, p := range b.All() {
		if p.Size() > hs.limit {
			return wire.Fault(wire.ErrTooLarge, "message of %d bytes exceeds the limit of %d on %s; raise WithMaxMessageBytes there",
				p.Size(), hs.limit, hs.address)
		}
		break
	}
	if err := hs.Remote.Types().UnpackReason(nack.GetFailure()); err != nil {
		return err
	}
	return fmt.Errorf("cluster: %s rejected the message: %w", hs.address, actor.ErrPermanent)
}

// encodeAck is the inverse of hostSender.decodeAck.
func encodeAck(types *wire.Types, ack window.Ack) *clusterpb.SendsReply {
	reply := &clusterpb.SendsReply{Outcome: clusterpb.SendsReply_JUDGED}
	for _, nack := range ack {
		encoded := &clusterpb.SendsReply_Exception{Index: uint32(nack.Index)}
		switch {
		case errors.Is(nack.Err, window.ErrFull):
			encoded.Reason = clusterpb.SendsReply_Exception_FULL
		case !errors.Is(nack.Err, window.ErrElsewhere):
			encoded.Reason, encoded.Failure = clusterpb.SendsReply_Exception_REJECTED, types.PackReason(nack.Err)
		}
		reply.Exceptions = append(reply.Exceptions, encoded)
	}
	return reply
}
