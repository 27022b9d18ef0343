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

const headerCount = 64 // maximum number of header keys plus values

// An EncodedMessage is a message for an actor on another node.
type EncodedMessage struct {
	Target, Sender string        // actor IDs
	Future         *actor.Future // non-nil if the sender is a future
	Reply          bool          // whether the target is a future
	Meta           *actor.Meta
	Lend           func(n int) *[]byte // allocates buffers for large messages; may be nil
	Term           uint64              // of the topic that sends it, or zero; see grains.TermKey

	typ     string
	payload []byte
	size    int
}

// Pack encodes message into buf, and returns an error if the receiver would reject it. p
// owns buf until p has been added to a batch.
//
// Uncommon cases are in separate functions, here and in encode. Inline, they would add
// 0.6 KiB to every caller's stack, and the stacks of many callers would no longer fit in
// the CPU cache. Together with reading the clock once per batch, this saves 4% of CPU
// time with 512 concurrent callers.
func (p *EncodedMessage) Pack(types *Types, buf *[]byte, message any, limit int) (err error) {
	p.typ, p.payload, err = types.encode((*buf)[:0], p.Lend, message)
	if err != nil {
		return err
	}
	if cap(p.payload) <= BatchBytes {
		*buf = p.payload
	}
	return p.measure(types, message, limit)
}

// Share is like Pack, but uses the payload of message instead of a copy. The copies of a publication would otherwise each have one.
func (p *EncodedMessage) Share(types *Types, message *Raw, limit int) error {
	p.typ, p.payload = message.Type, slices.Clip(message.Payload)
	return p.measure(types, message, limit)
}

// measure sets the size of p, which holds the encoding of message, and returns an error if the receiver would reject it.
func (p *EncodedMessage) measure(types *Types, message any, limit int) error {
	valid := utf8.ValidString(p.Target) && utf8.ValidString(p.Sender)
	p.size = Overhead + len(p.typ) + len(p.Target) + len(p.Sender) + len(p.payload)
	headers := p.headers()
	if headers > 0 || p.Meta != nil && p.Meta.Method != "" {
		valid = p.addHeader() && valid
	}
	if !valid || p.size > limit || headers > headerCount/2 {
		if valid && headers <= headerCount/2 && p.shrink(types, message, limit) {
			return nil
		}
		return p.fault(valid, limit)
	}
	return nil
}

// shrink tries to make an oversized p fit by encoding the message without redundancy.
func (p *EncodedMessage) shrink(types *Types, message any, limit int) bool {
	rest := p.size - len(p.payload)
	payload := types.encodeCompact(message, limit-rest)
	if payload == nil {
		return false
	}
	p.payload, p.size = payload, rest+len(payload)
	return true
}

// addHeader adds the size of the header and method to p, and reports whether they are
// valid UTF-8.
func (p *EncodedMessage) addHeader() (valid bool) {
	p.size += len(p.Meta.Method) + 4
	valid = utf8.ValidString(p.Meta.Method)
	for k, v := range p.Meta.Header {
		p.size += len(k) + len(v) + 8
		valid = valid && utf8.ValidString(k) && utf8.ValidString(v)
	}
	return valid
}

// headers returns the number of p's headers that count toward the limit.
func (p *EncodedMessage) headers() int {
	if p.Meta == nil {
		return 0
	}
	if n := len(p.Meta.Header); n > headerCount/2 && p.Meta.Header[grains.TopicHeader] != "" {
		return n - 1 // see extraHeaderField
	}
	return len(p.Meta.Header)
}

// fault returns the reason that p cannot be sent.
func (p *EncodedMessage) fault(valid bool, limit int) error {
	switch n := p.headers(); {
	case n > headerCount/2:
		return Fault(ErrTooLarge, "%d headers exceed the limit of %d; move the data into the message", n, headerCount/2)
	case !valid:
		return Fault(ErrMalformed, "an ID, method or header of a message (%s) for %q is not valid UTF-8; escape it", p.typ, p.Target)
	}
	fix := "split it"
	if names := p.size - len(p.payload); names > len(p.payload) {
		fix = fmt.Sprintf("shorten its IDs and headers, which take %d bytes", names)
	}
	return Fault(ErrTooLarge, "a message of %d bytes (%s) exceeds the limit of %d; %s, or raise WithMaxMessageBytes on both nodes",
		p.size, p.typ, limit, fix)
}

// Spare returns the buffer of a large message if no batch took ownership of it, and nil
// otherwise. Call it after p has been added or rejected.
func (p *EncodedMessage) Spare() *[]byte {
	if cap(p.payload) <= BatchBytes {
		return nil
	}
	spare := p.payload
	p.payload = nil
	return &spare
}

// Size returns the number of bytes that a packed p occupies in a batch or queue.
func (p *EncodedMessage) Size() int { return p.size }

// Raw returns the message of a packed p, which must not have been added to a batch.
func (p *EncodedMessage) Raw() *Raw { return &Raw{Type: p.typ, Payload: p.payload} }

// A Batch collects the messages that a lane sends together, while the previous batch is
// in flight. The zero value is an empty batch.
type Batch struct {
	Asks []Ask               // requests whose callers are waiting
	Lend func(n int) *[]byte // allocates payload buffers; may be nil

	content                 columns
	types, targets, senders names
	size                    int
}

// An Ask is a request in a batch whose caller is waiting for the reply.
type Ask struct {
	Future  *actor.Future
	message int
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
func (b *Batch) Len() int { return len(b.content.typ) }

// Size returns the total size of the messages in b.
func (b *Batch) Size() int { return b.size }

// Fits reports whether b has room for p.
func (b *Batch) Fits(p *EncodedMessage) bool {
	return len(b.content.typ) < BatchCount && b.size+p.size <= BatchBytes
}

// Add adds a packed message to b.
func (b *Batch) Add(p *EncodedMessage) {
	c := &b.content
	n, sender := len(c.typ), uint32(0)
	if p.Sender != "" {
		sender = b.senders.place(&c.senders, p.Sender) + 1
	}
	c.typ = append(c.typ, b.types.place(&c.types, p.typ)+1)
	c.target = append(c.target, b.targets.place(&c.targets, p.Target))
	c.sender = append(c.sender, sender)
	c.size = append(c.size, uint32(len(p.payload)))
	if b.store(p.payload) {
		p.payload = nil
	}
	b.size += p.size
	if p.Future != nil {
		b.Asks = append(b.Asks, Ask{p.Future, n})
	}
	if p.Meta != nil {
		m := meta{message: uint32(n), deadline: p.Meta.Deadline, method: p.Meta.Method, header: c.flatten(p.Meta.Header)}
		c.meta = append(c.meta, m)
	}
}

// store appends a message to the payload. If the payload is empty and the message has its
// own large buffer, store takes ownership of that buffer and returns true.
func (b *Batch) store(bytes []byte) (lossless bool) {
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
func (b *Batch) SenderID(a Ask) string { return b.content.senders[b.content.sender[a.message]-1] }

// Seal prepares b for writing. It withdraws requests whose callers have stopped waiting,
// and converts deadlines to remaining durations.
func (b *Batch) Seal() {
	b.Asks = slices.DeleteFunc(b.Asks, func(a Ask) bool {
		sent := a.Future.MarkSent()
		if !sent {
			b.content.typ[a.message] = 0
		}
		return !sent
	})
	if len(b.content.meta) == 0 {
		return
	}
	now := time.Now()
	for i := range b.content.meta {
		if m := &b.content.meta[i]; !m.deadline.IsZero() {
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
	return b.content.append(buf)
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
	field, kind, n := protowire.ConsumeTag(frame)
	if n < 0 || field != batchField || kind != protowire.BytesType {
		return nil, false
	}
	batch, m := protowire.ConsumeBytes(frame[n:])
	return batch, m >= 0 && n+m == len(frame)
}

// Describe returns the request a, with a [Bounced] as its message.
func (b *Batch) Describe(a Ask) Message {
	m := b.content.message(a.message)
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
			c.typ[a.message] = 0
		}
	}
	var refused []Message
	payload := c.payload
	for i, size := range c.size {
		if c.typ[i] != 0 {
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

// names interns the strings in one column of a batch.
type names struct {
	places map[string]uint32 // populated once there is a second name
	last   uint32            // the most recent index, which is often needed again
}

func (n *names) reset() {
	clear(n.places)
	n.last = 0
}

func (n *names) place(column *[]string, name string) uint32 {
	c := *column
	if len(c) > 0 && c[n.last] == name {
		return n.last
	}
	if len(c) == 1 {
		if n.places == nil {
			n.places = map[string]uint32{}
		}
		n.places[c[0]] = 0
	}
	place, ok := n.places[name]
	if !ok {
		place = uint32(len(c))
		*column = append(c, name)
		if place > 0 {
			n.places[name] = place
		}
	}
	n.last = place
	return place
}
