package wire

import (
	"fmt"
	"slices"
	"unicode/utf8"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
)

// An EncodedMessage is a message on its way to an actor on another node. The sender fills in the exported fields and calls Pack, which
// encodes the message on the sender's own goroutine, so that it learns of any error at once. The result is then added to a [Batch].
type EncodedMessage struct {
	Target, Sender string              // actor IDs
	Future         *actor.Future       // non-nil if the sender is a future, which makes the message a request
	Reply          bool                // whether the target is a future
	Meta           *actor.Meta         // the deadline, method and header; may be nil
	Lend           func(n int) *[]byte // borrows a buffer of n bytes from a pool, for a large message; may be nil
	Term           uint64              // not sent; lets a topic revoke its queued publications (see grains.TermKey)

	// Pack sets these.
	typeName string
	payload  []byte
	size     int // an upper bound on the bytes that the message takes in a batch
}

// largeMessage is the size above which a message gets its own buffer, because that is
// cheaper than copying it. Such a buffer has a capacity above BatchBytes, and the batch
// takes ownership of it.
const largeMessage = 16 << 10

const (
	maxHeaders       = 32             // entries in the header of a message
	maxHeaderStrings = 2 * maxHeaders // their keys and values
)

// Pack encodes message into buf, and returns an error if the receiver would reject it, for example because its size exceeds limit.
// m owns buf until m has been added to a batch.
//
// Uncommon cases are in separate functions, here and in Types.encode. Inline, they would add
// 0.6 KiB to every caller's stack, and the stacks of many callers would no longer fit in
// the CPU cache. Together with reading the clock once per batch, this saves 4% of CPU
// time with 512 concurrent callers.
func (m *EncodedMessage) Pack(types *Types, buf *[]byte, message any, limit int) (err error) {
	m.typeName, m.payload, err = types.encode((*buf)[:0], m.Lend, message)
	if err != nil {
		return err
	}
	if cap(m.payload) <= BatchBytes {
		*buf = m.payload // keep the buffer for the next message, since encode may have grown it
	}
	return m.checkSize(types, message, limit)
}

// Share is like Pack for a message that is already encoded, and uses its payload without copying it. A publication to many
// subscribers thus needs only one payload.
func (m *EncodedMessage) Share(types *Types, message *Raw, limit int) error {
	m.typeName, m.payload = message.Type, slices.Clip(message.Payload)
	return m.checkSize(types, message, limit)
}

// checkSize sets the size of m, which holds the encoding of message, and returns an error if the receiver would reject it.
func (m *EncodedMessage) checkSize(types *Types, message any, limit int) error {
	validUTF8 := utf8.ValidString(m.Target) && utf8.ValidString(m.Sender)
	m.size = Overhead + len(m.typeName) + len(m.Target) + len(m.Sender) + len(m.payload)
	headers := m.countedHeaders()
	if headers > 0 || m.Meta != nil && m.Meta.Method != "" {
		validUTF8 = m.addMetaSize() && validUTF8
	}

	wellFormed := validUTF8 && headers <= maxHeaders
	if wellFormed && (m.size <= limit || m.shrink(types, message, limit)) {
		return nil
	}
	return m.unsendableError(validUTF8, limit)
}

// shrink tries to make an oversized m fit, by encoding a Go value without its JSON. It reports whether it has succeeded.
func (m *EncodedMessage) shrink(types *Types, message any, limit int) bool {
	rest := m.size - len(m.payload)
	payload := types.encodeCompact(message, limit-rest)
	if payload == nil {
		return false
	}
	m.payload, m.size = payload, rest+len(payload)
	return true
}

// addMetaSize adds the size of the header and the method to m.size, and reports whether they are valid UTF-8.
func (m *EncodedMessage) addMetaSize() (validUTF8 bool) {
	const framing = 4 // bytes for the tag and the length of each string
	m.size += len(m.Meta.Method) + framing
	validUTF8 = utf8.ValidString(m.Meta.Method)
	for k, v := range m.Meta.Header {
		m.size += len(k) + len(v) + 2*framing
		validUTF8 = validUTF8 && utf8.ValidString(k) && utf8.ValidString(v)
	}
	return validUTF8
}

// countedHeaders returns the number of m's headers that count toward maxHeaders. A topic adds a header of its own to a publication
// that has already been accepted, so that one may exceed the limit.
func (m *EncodedMessage) countedHeaders() int {
	if m.Meta == nil {
		return 0
	}
	if n := len(m.Meta.Header); n > maxHeaders && m.Meta.Header[grains.TopicHeader] != "" {
		return n - 1
	}
	return len(m.Meta.Header)
}

// unsendableError returns the reason that m cannot be sent.
func (m *EncodedMessage) unsendableError(validUTF8 bool, limit int) error {
	switch n := m.countedHeaders(); {
	case n > maxHeaders:
		return Fault(ErrTooLarge, "%d headers exceed the limit of %d; move the data into the message", n, maxHeaders)
	case !validUTF8:
		return Fault(ErrMalformed, "an ID, method or header of a message (%s) for %q is not valid UTF-8; escape it", m.typeName, m.Target)
	}

	fix := "split it"
	if names := m.size - len(m.payload); names > len(m.payload) {
		fix = fmt.Sprintf("shorten its IDs and headers, which take %d bytes", names)
	}
	return Fault(ErrTooLarge, "a message of %d bytes (%s) exceeds the limit of %d; %s, or raise WithMaxMessageBytes on both nodes",
		m.size, m.typeName, limit, fix)
}

// Spare returns the buffer that a large message has borrowed from Lend, so that the caller can give it back. It returns nil if there
// is none, or if a batch has taken it. Call it after m has been added or rejected.
func (m *EncodedMessage) Spare() *[]byte {
	if cap(m.payload) <= BatchBytes {
		return nil
	}
	spare := m.payload
	m.payload = nil
	return &spare
}

// Size returns the number of bytes that m, which must have been packed, occupies in a batch or queue.
func (m *EncodedMessage) Size() int { return m.size }

// Raw returns the encoded message. m must have been packed, but not added to a batch.
func (m *EncodedMessage) Raw() *Raw { return &Raw{Type: m.typeName, Payload: m.payload} }
