package wire

import (
	"errors"
	"fmt"
	"slices"
	"time"
	"unicode/utf8"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
)

// columns is the Batch message of remote.proto, which documents the fields. It is encoded
// and decoded by hand, into reusable slices, because the generated code is much slower
// for single-message batches.
type columns struct {
	types, targets, senders   []string
	typ, target, sender, size []uint32
	payload                   []byte
	meta                      []meta
	methods                   map[string]string // interns recently read method names
}

// meta is the Meta message of remote.proto.
type meta struct {
	message   uint32
	remaining uint64   // set from deadline when the batch is sealed
	header    []string // keys and values in turn; consecutive messages may share it
	method    string
	deadline  time.Time
}

// Field numbers of Batch and Meta.
const (
	typesField protowire.Number = iota + 1
	targetsField
	sendersField
	typField
	targetField
	senderField
	sizeField
	payloadField
	metaField

	messageField   protowire.Number = 1
	remainingField protowire.Number = 2
	headerField    protowire.Number = 3
	methodField    protowire.Number = 4

	// extraHeaderField holds grains.TopicHeader if headerField is full. A topic adds that header after the others have been accepted,
	// and a reader rejects a longer headerField.
	extraHeaderField protowire.Number = 5
)

// methodCount is the number of method names that a reader interns to avoid allocations.
const methodCount = 256

// reset empties c but keeps its allocations.
func (c *columns) reset() {
	clear(c.types)
	clear(c.targets)
	clear(c.senders)
	clear(c.meta)
	*c = columns{
		types: c.types[:0], targets: c.targets[:0], senders: c.senders[:0],
		typ: c.typ[:0], target: c.target[:0], sender: c.sender[:0], size: c.size[:0],
		payload: c.payload[:0], meta: c.meta[:0], methods: c.methods,
	}
}

// numbers returns the numeric columns in field order, starting at typField.
func (c *columns) numbers() [4]*[]uint32 {
	return [...]*[]uint32{&c.typ, &c.target, &c.sender, &c.size}
}

// names returns the string columns in field order, starting at typesField.
func (c *columns) names() [3]*[]string { return [...]*[]string{&c.types, &c.targets, &c.senders} }

// lastHeader returns the header of the latest message that has metadata.
func (c *columns) lastHeader() []string {
	if len(c.meta) == 0 {
		return nil
	}
	return c.meta[len(c.meta)-1].header
}

// flatten returns the keys and values of header. The copies of a publication have the same ones, and share the result.
func (c *columns) flatten(header map[string]string) (flat []string) {
	last := c.lastHeader()
	same := len(last) == 2*len(header)
	for i := 0; same && i < len(last); i += 2 {
		value, ok := header[last[i]]
		same = ok && value == last[i+1]
	}
	if same {
		return last
	}

	flat = make([]string, 0, 2*len(header))
	for k, v := range header {
		if k != grains.TopicHeader {
			flat = append(flat, k, v)
		}
	}
	if len(flat) < cap(flat) { // it goes last, for extraHeaderField
		flat = append(flat, grains.TopicHeader, header[grains.TopicHeader])
	}
	return flat
}

// encodedSize returns the encoded size of c.
func (c *columns) encodedSize() int {
	n := 1 + protowire.SizeBytes(len(c.payload))
	for _, column := range c.names() {
		n += stringsSize(*column)
	}
	for _, column := range c.numbers() {
		n += 1 + protowire.SizeBytes(numbersSize(*column))
	}
	for i := range c.meta {
		n += 1 + protowire.SizeBytes(c.meta[i].encodedSize())
	}
	return n
}

func stringsSize(column []string) (n int) {
	for _, s := range column {
		n += 1 + protowire.SizeBytes(len(s))
	}
	return n
}

func numbersSize(column []uint32) int {
	n := len(column)
	for _, v := range column {
		if v >= 0x80 {
			n += protowire.SizeVarint(uint64(v)) - 1
		}
	}
	return n
}

func (m *meta) encodedSize() int {
	n := 2 + protowire.SizeVarint(uint64(m.message)) + protowire.SizeVarint(m.remaining) + stringsSize(m.header)
	if m.method != "" {
		n += 1 + protowire.SizeBytes(len(m.method))
	}
	return n
}

// append appends the encoding of c to buf, except for the payload, which must follow.
func (c *columns) append(buf []byte) []byte {
	for i, column := range c.names() {
		buf = appendStrings(buf, typesField+protowire.Number(i), *column)
	}
	for i, column := range c.numbers() {
		buf = protowire.AppendTag(buf, typField+protowire.Number(i), protowire.BytesType)
		buf = protowire.AppendVarint(buf, uint64(numbersSize(*column)))
		for _, v := range *column {
			if v < 0x80 {
				buf = append(buf, byte(v))
			} else {
				buf = protowire.AppendVarint(buf, uint64(v))
			}
		}
	}
	for i := range c.meta {
		m := &c.meta[i]
		buf = protowire.AppendTag(buf, metaField, protowire.BytesType)
		buf = protowire.AppendVarint(buf, uint64(m.encodedSize()))
		buf = protowire.AppendTag(buf, messageField, protowire.VarintType)
		buf = protowire.AppendVarint(buf, uint64(m.message))
		buf = protowire.AppendTag(buf, remainingField, protowire.VarintType)
		buf = protowire.AppendVarint(buf, m.remaining)
		fits := min(len(m.header), headerCount)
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

// read decodes raw into c, which must have been reset. The payload aliases raw. read
// enforces the batch limits as it goes, so that an oversized batch cannot cause large
// allocations.
func (c *columns) read(raw []byte) error {
	fields := 0
	return fieldsOf(raw, func(field protowire.Number, value uint64, content []byte) (err error) {
		if fields++; fields > 10*BatchCount {
			return tooMany(10 * BatchCount)
		}
		switch {
		case content == nil && field >= typField && field <= sizeField:
			column := c.numbers()[field-typField]
			*column, err = appendNumber(*column, value)
		case content == nil:
		case field <= sendersField:
			column := c.names()[field-typesField]
			*column, err = appendName(*column, content, BatchCount)
		case field <= sizeField:
			column := c.numbers()[field-typField]
			*column, err = appendNumbers(*column, content)
		case field == payloadField:
			c.payload = content
		case field == metaField && len(c.meta) == BatchCount:
			err = tooMany(BatchCount)
		case field == metaField:
			last := c.lastHeader()
			c.meta = append(c.meta, meta{})
			err = c.meta[len(c.meta)-1].read(content, last, c.methodOf)
		}
		return err
	})
}

// read decodes raw into m. Its header shares the memory of last, for as long as the two agree.
func (m *meta) read(raw []byte, last []string, methodOf func(name []byte) (string, error)) error {
	return fieldsOf(raw, func(field protowire.Number, value uint64, content []byte) (err error) {
		switch {
		case field == messageField && content == nil:
			m.message = uint32(value)
		case field == remainingField && content == nil:
			m.remaining = value
		case field == headerField && content != nil:
			if n := len(m.header); n < len(last) && last[n] == string(content) {
				m.header = slices.Clip(last[:n+1])
				break
			}
			last = nil
			m.header, err = appendName(m.header, content, headerCount)
		case field == extraHeaderField && content != nil:
			last = nil
			m.header, err = appendName(m.header, content, headerCount+2)
		case field == methodField && content != nil:
			m.method, err = methodOf(content)
		}
		return err
	})
}

// methodOf converts name to an interned string.
func (c *columns) methodOf(name []byte) (string, error) {
	if method, ok := c.methods[string(name)]; ok {
		return method, nil
	}
	if !utf8.Valid(name) {
		return "", errors.New("method name is not valid UTF-8")
	}
	if c.methods == nil {
		c.methods = map[string]string{}
	} else if len(c.methods) == methodCount {
		clear(c.methods)
	}
	method := string(name)
	if len(method) <= methodCount {
		c.methods[method] = method
	}
	return method, nil
}

// fieldsOf calls f for each varint or bytes field in raw, and skips other fields. content
// is non-nil for a bytes field.
func fieldsOf(raw []byte, f func(field protowire.Number, value uint64, content []byte) error) error {
	for len(raw) > 0 {
		field, kind, n := protowire.ConsumeTag(raw)
		switch {
		case n < 0:
			return protowire.ParseError(n)
		case field > protowire.MaxValidNumber:
			return fmt.Errorf("invalid field number %d", field)
		}
		raw = raw[n:]
		var value uint64
		var content []byte
		switch kind {
		case protowire.VarintType:
			value, n = protowire.ConsumeVarint(raw)
		case protowire.BytesType:
			content, n = protowire.ConsumeBytes(raw)
		default:
			if n = protowire.ConsumeFieldValue(field, kind, raw); n >= 0 {
				raw = raw[n:]
				continue
			}
		}
		if n < 0 {
			return protowire.ParseError(n)
		}
		if err := f(field, value, content); err != nil {
			return err
		}
		raw = raw[n:]
	}
	return nil
}

func tooMany(limit int) error { return fmt.Errorf("more than %d elements", limit) }

func appendNumber(column []uint32, v uint64) ([]uint32, error) {
	if len(column) == BatchCount {
		return column, tooMany(BatchCount)
	}
	return append(column, uint32(v)), nil
}

// appendNumbers decodes packed varints, most of which are one byte long.
func appendNumbers(column []uint32, packed []byte) ([]uint32, error) {
	column = slices.Grow(column, min(len(packed), BatchCount-len(column)))
	for len(packed) > 0 {
		if len(column) == BatchCount {
			return column, tooMany(BatchCount)
		}
		v, n := uint64(packed[0]), 1
		if v >= 0x80 {
			if v, n = protowire.ConsumeVarint(packed); n < 0 {
				return column, protowire.ParseError(n)
			}
		}
		column, packed = append(column, uint32(v)), packed[n:]
	}
	return column, nil
}

func appendName(column []string, name []byte, limit int) ([]string, error) {
	switch {
	case len(column) == limit:
		return column, tooMany(limit)
	case !utf8.Valid(name):
		return column, errors.New("name is not valid UTF-8")
	}
	return append(column, string(name)), nil
}
