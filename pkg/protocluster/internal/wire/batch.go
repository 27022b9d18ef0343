package wire

import (
	"fmt"
	"slices"
	"time"
	"unicode/utf8"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
)

// Batch limits.
const (
	BatchBytes = 64 << 10 // size of a full batch; a larger message is sent alone
	BatchCount = 1000     // maximum number of messages or signals in a frame
	Overhead   = 48       // bytes counted per message in addition to its content

	NestingOverhead = 256 // the most bytes that a batch needs, beyond its Size, to be sent as a field of a message
)

// smallPayload is the initial capacity of a batch's payload. The next step is BatchBytes,
// which avoids the copies of repeated doubling.
const smallPayload = 4 << 10

// largeMessage is the size above which a message gets its own buffer, because that is
// cheaper than copying it. Such a buffer has a capacity above BatchBytes, and the batch
// takes ownership of it.
const largeMessage = 16 << 10

const batchField protowire.Number = 4 // field number in Frame

const maxHeaderStrings = 64 // maximum number of header keys plus values

// An EncodedMessage is a message for an actor on another node.
type EncodedMessage struct {
	Target, Sender string        // actor IDs
	Future         *actor.Future // non-nil if the sender is a future
	Reply          bool          // whether the target is a future
	Meta           *actor.Meta
	Lend           func(n int) *[]byte // allocates buffers for large messages; may be nil
	Term           uint64              // of the topic that sends it, or zero; see grains.TermKey

	typeName string
	payload  []byte
	size     int
}

// Pack encodes message into buf, and returns an error if the receiver would reject it. p
// owns buf until p has been added to a batch.
//
// Uncommon cases are in separate functions, here and in encode. Inline, they would add
// 0.6 KiB to every caller's stack, and the stacks of many callers would no longer fit in
// the CPU cache. Together with reading the clock once per batch, this saves 4% of CPU
// time with 512 concurrent callers.
func (m *EncodedMessage) Pack(types *Types, buf *[]byte, message any, limit int) (err error) {
	m.typeName, m.payload, err = types.encode((*buf)[:0], m.Lend, message)
	if err != nil {
		return err
	}
	if cap(m.payload) <= BatchBytes {
		*buf = m.payload
	}
	return m.checkSize(types, message, limit)
}

// Share is like Pack, but uses the payload of message instead of a copy. The copies of a publication would otherwise each have one.
func (m *EncodedMessage) Share(types *Types, message *Raw, limit int) error {
	m.typeName, m.payload = message.Type, slices.Clip(message.Payload)
	return m.checkSize(types, message, limit)
}

// checkSize sets the size of p, which holds the encoding of message, and returns an error if the receiver would reject it.
func (m *EncodedMessage) checkSize(types *Types, message any, limit int) error {
	valid := utf8.ValidString(m.Target) && utf8.ValidString(m.Sender)
	m.size = Overhead + len(m.typeName) + len(m.Target) + len(m.Sender) + len(m.payload)
	headers := m.countedHeaders()
	if headers > 0 || m.Meta != nil && m.Meta.Method != "" {
		valid = m.addMetaSize() && valid
	}
	if !valid || m.size > limit || headers > maxHeaderStrings/2 {
		if valid && headers <= maxHeaderStrings/2 && m.shrink(types, message, limit) {
			return nil
		}
		return m.unsendableError(valid, limit)
	}
	return nil
}

// shrink tries to make an oversized p fit by encoding the message without redundancy.
func (m *EncodedMessage) shrink(types *Types, message any, limit int) bool {
	rest := m.size - len(m.payload)
	payload := types.encodeCompact(message, limit-rest)
	if payload == nil {
		return false
	}
	m.payload, m.size = payload, rest+len(payload)
	return true
}

// addMetaSize adds the size of the header and method to p, and reports whether they are
// valid UTF-8.
func (m *EncodedMessage) addMetaSize() (valid bool) {
	m.size += len(m.Meta.Method) + 4
	valid = utf8.ValidString(m.Meta.Method)
	for k, v := range m.Meta.Header {
		m.size += len(k) + len(v) + 8
		valid = valid && utf8.ValidString(k) && utf8.ValidString(v)
	}
	return valid
}

// countedHeaders returns the number of p's headers that count toward the limit.
func (m *EncodedMessage) countedHeaders() int {
	if m.Meta == nil {
		return 0
	}
	if n := len(m.Meta.Header); n > maxHeaderStrings/2 && m.Meta.Header[grains.TopicHeader] != "" {
		return n - 1 // see extraHeaderField
	}
	return len(m.Meta.Header)
}

// unsendableError returns the reason that p cannot be sent.
func (m *EncodedMessage) unsendableError(valid bool, limit int) error {
	switch n := m.countedHeaders(); {
	case n > maxHeaderStrings/2:
		return Fault(ErrTooLarge, "%d headers exceed the limit of %d; move the data into the message", n, maxHeaderStrings/2)
	case !valid:
		return Fault(ErrMalformed, "an ID, method or header of a message (%s) for %q is not valid UTF-8; escape it", m.typeName, m.Target)
	}
	fix := "split it"
	if names := m.size - len(m.payload); names > len(m.payload) {
		fix = fmt.Sprintf("shorten its IDs and headers, which take %d bytes", names)
	}
	return Fault(ErrTooLarge, "a message of %d bytes (%s) exceeds the limit of %d; %s, or raise WithMaxMessageBytes on both nodes",
		m.size, m.typeName, limit, fix)
}

// Spare returns the buffer of a large message if no batch took ownership of it, and nil
// otherwise. Call it after p has been added or rejected.
func (m *EncodedMessage) Spare() *[]byte {
	if cap(m.payload) <= BatchBytes {
		return nil
	}
	spare := m.payload
	m.payload = nil
	return &spare
}

// Size returns the number of bytes that a packed p occupies in a batch or queue.
func (m *EncodedMessage) Size() int { return m.size }

// Raw returns the message of a packed p, which must not have been added to a batch.
func (m *EncodedMessage) Raw() *Raw { return &Raw{Type: m.typeName, Payload: m.payload} }

// A Batch collects the messages that a lane sends together, while the previous batch is
// in flight. The zero value is an empty batch.
type Batch struct {
	Asks []Ask               // requests whose callers are waiting
	Lend func(n int) *[]byte // allocates payload buffers; may be nil

	content                 columns
	types, targets, senders interner
	size                    int
}

// An Ask is a request in a batch whose caller is waiting for the reply.
type Ask struct {
	Future *actor.Future
	index  int
}

// Reset empties b for reuse.
func (b *Batch) Reset() {
	clear(b.Asks)
	b.Asks, b.size = b.Asks[:0], 0
	if cap(b.content.payload) > BatchBytes {
		b.content.payload = nil // do not retain the buffer of a large message
	}
	b.content.reset()
	b.types.reset()
	b.targets.reset()
	b.senders.reset()
}

// Len returns the number of messages in b.
func (b *Batch) Len() int { return len(b.content.typeNumbers) }

// Size returns the total size of the messages in b.
func (b *Batch) Size() int { return b.size }

// Fits reports whether b has room for p.
func (b *Batch) Fits(m *EncodedMessage) bool {
	return len(b.content.typeNumbers) < BatchCount && b.size+m.size <= BatchBytes
}

// Add adds a packed message to b.
func (b *Batch) Add(m *EncodedMessage) {
	c := &b.content
	n, sender := len(c.typeNumbers), uint32(0)
	if m.Sender != "" {
		sender = b.senders.intern(&c.senderIDs, m.Sender) + 1
	}
	c.typeNumbers = append(c.typeNumbers, b.types.intern(&c.typeNames, m.typeName)+1)
	c.targetIndexes = append(c.targetIndexes, b.targets.intern(&c.targetIDs, m.Target))
	c.senderNumbers = append(c.senderNumbers, sender)
	c.sizes = append(c.sizes, uint32(len(m.payload)))
	if b.appendPayload(m.payload) {
		m.payload = nil
	}
	b.size += m.size
	if m.Future != nil {
		b.Asks = append(b.Asks, Ask{m.Future, n})
	}
	if m.Meta != nil {
		entry := messageMeta{index: uint32(n), deadline: m.Meta.Deadline, method: m.Meta.Method, header: c.flattenHeader(m.Meta.Header)}
		c.metas = append(c.metas, entry)
	}
}

// appendPayload appends a message to the payload. If the payload is empty and the message has its
// own large buffer, store takes ownership of that buffer and returns true.
func (b *Batch) appendPayload(bytes []byte) (tookBuffer bool) {
	payload := &b.content.payload
	need := len(*payload) + len(bytes)
	switch {
	case cap(bytes) > BatchBytes && len(*payload) == 0:
		*payload = bytes
		return true
	case need <= cap(*payload):
	case need <= smallPayload:
		*payload = slices.Grow(*payload, smallPayload-len(*payload))
	case b.Lend != nil:
		*payload = append((*b.Lend(max(need, BatchBytes)))[:0], *payload...)
	default:
		*payload = slices.Grow(*payload, max(need, BatchBytes)-len(*payload))
	}
	*payload = append(*payload, bytes...)
	return false
}

// SenderID returns the ID by which the receiver knows a's future.
func (b *Batch) SenderID(a Ask) string {
	return b.content.senderIDs[b.content.senderNumbers[a.index]-1]
}

// Seal prepares b for writing. It withdraws requests whose callers have stopped waiting,
// and converts deadlines to remaining durations.
func (b *Batch) Seal() {
	b.Asks = slices.DeleteFunc(b.Asks, func(a Ask) bool {
		sent := a.Future.MarkSent()
		if !sent {
			b.content.typeNumbers[a.index] = 0
		}
		return !sent
	})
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

// AppendHead is like AppendFrame, but omits the payload, which comes last.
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

// BatchOf returns the subslice of frame that holds its batch, if the frame contains
// nothing else. Otherwise ok is false, and the frame must be decoded normally.
func BatchOf(frame []byte) (batch []byte, ok bool) {
	field, wireType, n := protowire.ConsumeTag(frame)
	if n < 0 || field != batchField || wireType != protowire.BytesType {
		return nil, false
	}
	batch, m := protowire.ConsumeBytes(frame[n:])
	return batch, m >= 0 && n+m == len(frame)
}

// Describe returns the request a, with a [Bounced] as its message.
func (b *Batch) Describe(a Ask) Message {
	m := b.content.message(a.index)
	m.Message = Bounced{m.Type}
	return m
}

// Refuse fails the requests in the unsent batch b with err, and returns the other
// messages without their metadata. A message that cannot be decoded is returned as a
// [Bounced].
func (b *Batch) Refuse(types *Types, err error) []Message {
	c := &b.content
	for _, a := range b.Asks {
		if FailRequest(a.Future, err) {
			c.typeNumbers[a.index] = 0
		}
	}
	var refused []Message
	payload := c.payload
	for i, size := range c.sizes {
		if c.typeNumbers[i] != 0 {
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

// FailRequest fails f with err, and reports whether its caller now has an error. Otherwise the message is a dead letter.
func FailRequest(f *actor.Future, err error) bool { return f.Fail(err) || !f.MarkSent() }

// interner interns the strings in one column of a batch.
type interner struct {
	indexes map[string]uint32 // populated once there is a second name
	last    uint32            // the most recent index, which is often needed again
}

func (in *interner) reset() {
	clear(in.indexes)
	in.last = 0
}

func (in *interner) intern(column *[]string, name string) uint32 {
	known := *column
	if len(known) > 0 && known[in.last] == name {
		return in.last
	}
	if len(known) == 1 {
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
