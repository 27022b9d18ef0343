package wire

import (
	"time"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
)

// columns holds the messages of a batch, in the form of the Batch message of remote.proto. A [Batch] fills and encodes it, and a
// [Reader] decodes it, in columns_read.go. Both are written by hand and reuse their slices, because the generated code is much slower
// for a batch of one message.
//
// Each name is listed only once, and the numeric columns have one element per message. For example, these are the one-way messages
// "hi" and "bye" to the actors a and b:
//
//	typeNames ["string"]   typeNumbers   [1 1]   sizes   [2 3]
//	targetIDs ["a" "b"]    targetIndexes [0 1]   payload "hibye"
//	senderIDs []           senderNumbers [0 0]
type columns struct {
	typeNames, targetIDs, senderIDs []string

	typeNumbers   []uint32 // index in typeNames plus 1, or withdrawn
	targetIndexes []uint32 // index in targetIDs
	senderNumbers []uint32 // index in senderIDs plus 1, or 0 for no sender
	sizes         []uint32 // length of the message's part of payload

	payload []byte        // the encoded messages, concatenated
	metas   []messageMeta // only for the messages that have metadata, in their order

	methodCache map[string]string // recently decoded method names; not part of the batch
}

// withdrawn is the type number of a message that the receiver must skip. Its payload stays in the batch.
const withdrawn = 0

// messageMeta is the metadata of one message, in the form of the Meta message of remote.proto.
type messageMeta struct {
	index     uint32   // the position of the message in the batch
	remaining uint64   // nanoseconds until the deadline, or 0 for none; Batch.Seal computes it
	header    []string // alternating keys and values; consecutive messages may share the slice
	method    string
	deadline  time.Time // known only to the sender
}

// The field numbers in remote.proto. They are below 16, so a field's tag always takes one byte.
const (
	// Fields of Batch.
	typeNamesField protowire.Number = iota + 1
	targetIDsField
	senderIDsField
	typeNumbersField
	targetIndexesField
	senderNumbersField
	sizesField
	payloadField
	metaField

	// Fields of Meta.
	indexField     protowire.Number = 1
	remainingField protowire.Number = 2
	headerField    protowire.Number = 3
	methodField    protowire.Number = 4

	// A reader rejects a headerField with more than maxHeaderStrings strings. A topic adds its own header, grains.TopicHeader, to a
	// publication that may already have that many. extraHeaderField then holds that key and its value.
	extraHeaderField protowire.Number = 5
)

// maxOneByteVarint is the largest number whose varint is a single byte. Most numbers in a batch are that small, so they get a fast path.
const maxOneByteVarint = 0x7f

// reset empties c but keeps its allocations.
func (c *columns) reset() {
	clear(c.typeNames)
	clear(c.targetIDs)
	clear(c.senderIDs)
	clear(c.metas)
	*c = columns{
		typeNames: c.typeNames[:0], targetIDs: c.targetIDs[:0], senderIDs: c.senderIDs[:0],
		typeNumbers: c.typeNumbers[:0], targetIndexes: c.targetIndexes[:0], senderNumbers: c.senderNumbers[:0], sizes: c.sizes[:0],
		payload: c.payload[:0], metas: c.metas[:0], methodCache: c.methodCache,
	}
}

// numberColumns returns the numeric columns in field order, starting at typeNumbersField.
func (c *columns) numberColumns() [4]*[]uint32 {
	return [...]*[]uint32{&c.typeNumbers, &c.targetIndexes, &c.senderNumbers, &c.sizes}
}

// nameColumns returns the string columns in field order, starting at typeNamesField.
func (c *columns) nameColumns() [3]*[]string {
	return [...]*[]string{&c.typeNames, &c.targetIDs, &c.senderIDs}
}

// lastHeader returns the header of the latest message that has metadata.
func (c *columns) lastHeader() []string {
	if len(c.metas) == 0 {
		return nil
	}
	return c.metas[len(c.metas)-1].header
}

// flattenHeader returns the keys and values of header as one slice. If the previous message has the same ones, as the copies of a
// publication do, it returns that message's slice.
func (c *columns) flattenHeader(header map[string]string) (flat []string) {
	last := c.lastHeader()
	same := len(last) == 2*len(header)
	for i := 0; same && i < len(last); i += 2 {
		value, ok := header[last[i]]
		same = ok && value == last[i+1]
	}
	if same {
		return last
	}

	// A topic's header goes last, because it is the one that may overflow into extraHeaderField.
	flat = make([]string, 0, 2*len(header))
	for k, v := range header {
		if k != grains.TopicHeader {
			flat = append(flat, k, v)
		}
	}
	if skippedTopic := len(flat) < cap(flat); skippedTopic {
		flat = append(flat, grains.TopicHeader, header[grains.TopicHeader])
	}
	return flat
}

// encodedSize returns the size of the encoding of c, including its payload. Each 1 counts a field's tag.
func (c *columns) encodedSize() int {
	n := 1 + protowire.SizeBytes(len(c.payload))
	for _, column := range c.nameColumns() {
		n += stringsSize(*column)
	}
	for _, column := range c.numberColumns() {
		n += 1 + protowire.SizeBytes(numbersSize(*column))
	}
	for i := range c.metas {
		n += 1 + protowire.SizeBytes(c.metas[i].encodedSize())
	}
	return n
}

// stringsSize returns the encoded size of a repeated string field.
func stringsSize(column []string) (n int) {
	for _, s := range column {
		n += 1 + protowire.SizeBytes(len(s))
	}
	return n
}

// numbersSize returns the size of column as a sequence of varints.
func numbersSize(column []uint32) int {
	n := len(column)
	for _, v := range column {
		if v > maxOneByteVarint {
			n += protowire.SizeVarint(uint64(v)) - 1
		}
	}
	return n
}

// encodedSize returns the size of the encoding of m. Its index and its remaining time are always written, which takes two tags.
func (m *messageMeta) encodedSize() int {
	n := 2 + protowire.SizeVarint(uint64(m.index)) + protowire.SizeVarint(m.remaining) + stringsSize(m.header)
	if m.method != "" {
		n += 1 + protowire.SizeBytes(len(m.method))
	}
	return n
}

// appendHead appends the encoding of c to buf. It ends with the payload's tag and length, so the payload itself must follow.
func (c *columns) appendHead(buf []byte) []byte {
	for i, column := range c.nameColumns() {
		buf = appendStrings(buf, typeNamesField+protowire.Number(i), *column)
	}

	for i, column := range c.numberColumns() {
		buf = protowire.AppendTag(buf, typeNumbersField+protowire.Number(i), protowire.BytesType)
		buf = protowire.AppendVarint(buf, uint64(numbersSize(*column)))
		for _, v := range *column {
			if v <= maxOneByteVarint {
				buf = append(buf, byte(v))
			} else {
				buf = protowire.AppendVarint(buf, uint64(v))
			}
		}
	}

	for i := range c.metas {
		m := &c.metas[i]
		buf = protowire.AppendTag(buf, metaField, protowire.BytesType)
		buf = protowire.AppendVarint(buf, uint64(m.encodedSize()))
		buf = protowire.AppendTag(buf, indexField, protowire.VarintType)
		buf = protowire.AppendVarint(buf, uint64(m.index))
		buf = protowire.AppendTag(buf, remainingField, protowire.VarintType)
		buf = protowire.AppendVarint(buf, m.remaining)

		fits := min(len(m.header), maxHeaderStrings)
		buf = appendStrings(buf, headerField, m.header[:fits])
		buf = appendStrings(buf, extraHeaderField, m.header[fits:])
		if m.method != "" {
			buf = protowire.AppendString(protowire.AppendTag(buf, methodField, protowire.BytesType), m.method)
		}
	}

	buf = protowire.AppendTag(buf, payloadField, protowire.BytesType)
	return protowire.AppendVarint(buf, uint64(len(c.payload)))
}

func appendStrings(buf []byte, field protowire.Number, column []string) []byte {
	for _, s := range column {
		buf = protowire.AppendString(protowire.AppendTag(buf, field, protowire.BytesType), s)
	}
	return buf
}

// message returns the IDs and the type name of message i. Each is empty if the message has none, or refers to one that doesn't exist.
func (c *columns) message(i int) Message {
	return Message{
		From: nameAt(c.senderIDs, c.senderNumbers[i]-1), // 0 wraps around to an index that is out of range
		To:   nameAt(c.targetIDs, c.targetIndexes[i]),
		Type: nameAt(c.typeNames, c.typeNumbers[i]-1),
	}
}

func nameAt(column []string, index uint32) string {
	if index < uint32(len(column)) {
		return column[index]
	}
	return ""
}
