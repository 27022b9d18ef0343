package wire

import (
	"slices"
	"time"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// A Batch collects the messages for one node that are sent together in one frame, which is much cheaper than a frame for each.
// Package link uses it in these steps:
//
//  1. While the previous batch is being written, senders call Fits and Add.
//  2. When the connection is ready, the writer calls Seal, and then AppendFrame. If the node can't be reached, it calls Refuse instead.
//  3. Reset prepares the batch for reuse.
//
// The zero value is an empty batch. It is not safe for concurrent use.
type Batch struct {
	Asks []Ask               // the requests among the messages
	Lend func(n int) *[]byte // borrows a buffer of n bytes from a pool, for the payload; may be nil

	// content holds the messages column by column. It lists each distinct type name, target and sender once, and a message refers
	// to them by position. The payloads of all messages are concatenated.
	content                 columns
	types, targets, senders interner // find the position of a name in those three lists
	size                    int      // the sum of the messages' sizes
}

// An Ask is a request in a batch, whose caller waits for the reply.
type Ask struct {
	Future *actor.Future // receives the reply
	index  int           // the position of the message in the batch
}

// Batch limits.
const (
	BatchBytes = 64 << 10 // size of a full batch; a larger message is sent alone
	BatchCount = 1000     // maximum number of messages or signals in a frame
	Overhead   = 48       // bytes counted per message in addition to its content

	NestingOverhead = 256 // the most bytes that a batch needs, beyond its Size, to be sent as a field of a message
)

// smallPayload is the initial capacity of a batch's payload. When that is full, the capacity grows to BatchBytes in one step,
// which avoids the copies of repeated doubling.
const smallPayload = 4 << 10

// batchField is the number of the field of a remotepb.Frame that holds a batch.
const batchField protowire.Number = 4

// Len returns the number of messages in b.
func (b *Batch) Len() int { return len(b.content.typeNumbers) }

// Size returns the total size of the messages in b.
func (b *Batch) Size() int { return b.size }

// Fits reports whether b has room for m.
func (b *Batch) Fits(m *EncodedMessage) bool {
	return b.Len() < BatchCount && b.size+m.size <= BatchBytes
}

// Add adds m to b. m must have been packed, and b may take over its buffer.
func (b *Batch) Add(m *EncodedMessage) {
	c := &b.content
	index := b.Len()

	// Senders and types are numbered from 1, because 0 stands for no sender, and for a withdrawn message.
	var senderNumber uint32
	if m.Sender != "" {
		senderNumber = b.senders.intern(&c.senderIDs, m.Sender) + 1
	}
	c.typeNumbers = append(c.typeNumbers, b.types.intern(&c.typeNames, m.typeName)+1)
	c.targetIndexes = append(c.targetIndexes, b.targets.intern(&c.targetIDs, m.Target))
	c.senderNumbers = append(c.senderNumbers, senderNumber)
	c.sizes = append(c.sizes, uint32(len(m.payload)))

	tookBuffer := b.appendPayload(m.payload)
	if tookBuffer {
		m.payload = nil
	}
	b.size += m.size

	if m.Future != nil {
		b.Asks = append(b.Asks, Ask{m.Future, index})
	}
	if m.Meta != nil {
		header := c.flattenHeader(m.Meta.Header)
		c.metas = append(c.metas, messageMeta{index: uint32(index), deadline: m.Meta.Deadline, method: m.Meta.Method, header: header})
	}
}

// appendPayload appends a message's bytes to the batch's payload. If the payload is empty and the message has a large buffer of its
// own, the batch takes that buffer instead of copying it, and appendPayload returns true.
func (b *Batch) appendPayload(bytes []byte) (tookBuffer bool) {
	payload := &b.content.payload
	need := len(*payload) + len(bytes)
	switch {
	case cap(bytes) > BatchBytes && len(*payload) == 0:
		*payload = bytes
		return true
	case need <= cap(*payload): // it fits already
	case need <= smallPayload:
		*payload = slices.Grow(*payload, smallPayload-len(*payload))
	case b.Lend != nil:
		larger := *b.Lend(max(need, BatchBytes))
		*payload = append(larger[:0], *payload...)
	default:
		*payload = slices.Grow(*payload, max(need, BatchBytes)-len(*payload))
	}
	*payload = append(*payload, bytes...)
	return false
}

// Seal prepares b for writing. It must be called just before that, because it does two things that depend on the time.
func (b *Batch) Seal() {
	// A caller that has stopped waiting has been told that its request was not delivered, so the request must not run.
	b.Asks = slices.DeleteFunc(b.Asks, func(a Ask) bool {
		callerWaits := a.Future.MarkSent()
		if !callerWaits {
			b.content.typeNumbers[a.index] = withdrawn
		}
		return !callerWaits
	})

	// The other node's clock may differ, so a deadline is sent as the time that remains. Zero would mean no deadline.
	if len(b.content.metas) == 0 {
		return
	}
	now := time.Now()
	for i := range b.content.metas {
		if m := &b.content.metas[i]; !m.deadline.IsZero() {
			m.remaining = uint64(max(1, m.deadline.Sub(now)))
		}
	}
}

// FrameSize returns the number of bytes that AppendFrame appends.
func (b *Batch) FrameSize() int { return 1 + protowire.SizeBytes(b.content.encodedSize()) }

// AppendFrame appends the encoding of a remotepb.Frame that contains b.
func (b *Batch) AppendFrame(buf []byte) []byte {
	return append(b.AppendHead(buf), b.content.payload...)
}

// AppendHead is like AppendFrame, but omits the payload, which comes last. A writer can then send a large payload from its own
// buffer, which it gets from Detach, without copying it.
func (b *Batch) AppendHead(buf []byte) []byte {
	buf = protowire.AppendTag(buf, batchField, protowire.BytesType)
	buf = protowire.AppendVarint(buf, uint64(b.content.encodedSize()))
	return b.content.appendHead(buf)
}

// PayloadSize returns the length of the payload.
func (b *Batch) PayloadSize() int { return len(b.content.payload) }

// Detach removes and returns the payload. b must be reset afterward.
func (b *Batch) Detach() *[]byte {
	payload := b.content.payload
	b.content.payload = nil
	return &payload
}

// Reset empties b for reuse.
func (b *Batch) Reset() {
	clear(b.Asks)
	b.Asks = b.Asks[:0]
	b.size = 0
	if cap(b.content.payload) > BatchBytes {
		b.content.payload = nil // do not retain the buffer of a large message
	}
	b.content.reset()
	b.types.reset()
	b.targets.reset()
	b.senders.reset()
}

// SenderID returns the ID by which the receiver knows a's future.
func (b *Batch) SenderID(a Ask) string {
	return b.content.senderIDs[b.content.senderNumbers[a.index]-1]
}

// BatchOf returns the subslice of a received frame that holds its batch, which saves the copy that decoding the frame would make.
// If the frame contains anything else, ok is false, and the frame must be decoded normally.
func BatchOf(frame []byte) (batch []byte, ok bool) {
	field, wireType, tagLen := protowire.ConsumeTag(frame)
	if tagLen < 0 || field != batchField || wireType != protowire.BytesType {
		return nil, false
	}
	batch, valueLen := protowire.ConsumeBytes(frame[tagLen:])
	return batch, valueLen >= 0 && tagLen+valueLen == len(frame)
}

// Describe returns the IDs and the type name of the request a, for reporting that it has failed. It does not decode the message,
// and has a [Bounced] in its place.
func (b *Batch) Describe(a Ask) Message {
	m := b.content.message(a.index)
	m.Message = Bounced{m.Type}
	return m
}

// Refuse disposes of a batch that can't be sent. It fails the requests with err. It returns the other messages, which have no
// caller to tell, so that they can be published as dead letters. They lack their metadata, and one that cannot be decoded is
// returned as a [Bounced].
func (b *Batch) Refuse(types *Types, err error) []Message {
	c := &b.content
	for _, a := range b.Asks {
		if FailRequest(a.Future, err) {
			c.typeNumbers[a.index] = withdrawn
		}
	}

	var refused []Message
	payload := c.payload
	for i, size := range c.sizes {
		if c.typeNumbers[i] != withdrawn {
			m := c.message(i)
			m.Message, err = types.Decode(m.Type, payload[:size])
			if err != nil {
				m.Message = Bounced{m.Type}
			}
			refused = append(refused, m)
		}
		payload = payload[size:]
	}
	return refused
}

// FailRequest fails the request of f with err, and reports whether its caller now knows of a failure. If not, as when the request
// was answered before it was forwarded, the message must be published as a dead letter.
func FailRequest(f *actor.Future, err error) bool {
	return f.Fail(err) || !f.MarkSent() // MarkSent returns false if the request has failed earlier
}

// An interner finds the position of a name in one of a batch's lists of names. Most batches have only one name in each list, or
// repeat the previous one, and those cases need no map.
type interner struct {
	indexes map[string]uint32 // empty until there is a second name
	last    uint32            // the previous result of intern
}

func (in *interner) reset() {
	clear(in.indexes)
	in.last = 0
}

// intern returns the index of name in column, and appends the name first if it is new.
func (in *interner) intern(column *[]string, name string) uint32 {
	known := *column
	if len(known) > 0 && known[in.last] == name {
		return in.last
	}

	if len(known) == 1 { // name is the second one, so the map is needed from now on
		if in.indexes == nil {
			in.indexes = map[string]uint32{}
		}
		in.indexes[known[0]] = 0
	}

	index, ok := in.indexes[name]
	if !ok {
		index = uint32(len(known))
		*column = append(known, name)
		if index > 0 {
			in.indexes[name] = index
		}
	}
	in.last = index
	return index
}
