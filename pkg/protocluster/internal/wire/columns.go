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
	typeNames, targetIDs, senderIDs                  []string
	typeNumbers, targetIndexes, senderNumbers, sizes []uint32
	payload                                          []byte
	metas                                            []messageMeta
	methodCache                                      map[string]string // interns recently read method names
}

// messageMeta is the Meta message of remote.proto.
type messageMeta struct {
	index     uint32
	remaining uint64   // set from deadline when the batch is sealed
	header    []string // keys and values in turn; consecutive messages may share it
	method    string
	deadline  time.Time
}

// Field numbers of Batch and Meta.
const (
	typeNamesField protowire.Number = iota + 1
	targetIDsField
	senderIDsField
	typeNumbersField
	targetIndexesField
	senderNumbersField
	sizesField
	payloadField
	metaField

	indexField     protowire.Number = 1
	remainingField protowire.Number = 2
	headerField    protowire.Number = 3
	methodField    protowire.Number = 4

	// extraHeaderField holds grains.TopicHeader if headerField is full. A topic adds that header after the others have been accepted,
	// and a reader rejects a longer headerField.
	extraHeaderField protowire.Number = 5
)

// maxCachedMethods is the number of method names that a reader interns to avoid allocations.
const maxCachedMethods = 256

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

// flattenHeader returns the keys and values of header. The copies of a publication have the same ones, and share the result.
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

func (m *messageMeta) encodedSize() int {
	n := 2 + protowire.SizeVarint(uint64(m.index)) + protowire.SizeVarint(m.remaining) + stringsSize(m.header)
	if m.method != "" {
		n += 1 + protowire.SizeBytes(len(m.method))
	}
	return n
}

// appendHead appends the encoding of c to buf, except for the payload, which must follow.
func (c *columns) appendHead(buf []byte) []byte {
	for i, column := range c.nameColumns() {
		buf = appendStrings(buf, typeNamesField+protowire.Number(i), *column)
	}
	for i, column := range c.numberColumns() {
		buf = protowire.AppendTag(buf, typeNumbersField+protowire.Number(i), protowire.BytesType)
		buf = protowire.AppendVarint(buf, uint64(numbersSize(*column)))
		for _, v := range *column {
			if v < 0x80 {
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

// read decodes raw into c, which must have been reset. The payload aliases raw. read
// enforces the batch limits as it goes, so that an oversized batch cannot cause large
// allocations.
func (c *columns) read(raw []byte) error {
	fields := 0
	return forEachField(raw, func(field protowire.Number, value uint64, content []byte) (err error) {
		if fields++; fields > 10*BatchCount {
			return tooMany(10 * BatchCount)
		}
		switch {
		case content == nil && field >= typeNumbersField && field <= sizesField:
			column := c.numberColumns()[field-typeNumbersField]
			*column, err = appendNumber(*column, value)
		case content == nil:
		case field <= senderIDsField:
			column := c.nameColumns()[field-typeNamesField]
			*column, err = appendName(*column, content, BatchCount)
		case field <= sizesField:
			column := c.numberColumns()[field-typeNumbersField]
			*column, err = appendNumbers(*column, content)
		case field == payloadField:
			c.payload = content
		case field == metaField && len(c.metas) == BatchCount:
			err = tooMany(BatchCount)
		case field == metaField:
			last := c.lastHeader()
			c.metas = append(c.metas, messageMeta{})
			err = c.metas[len(c.metas)-1].read(content, last, c.internMethod)
		}
		return err
	})
}

// read decodes raw into m. Its header shares the memory of last, for as long as the two agree.
func (m *messageMeta) read(raw []byte, previousHeader []string, internMethod func(name []byte) (string, error)) error {
	return forEachField(raw, func(field protowire.Number, value uint64, content []byte) (err error) {
		switch {
		case field == indexField && content == nil:
			m.index = uint32(value)
		case field == remainingField && content == nil:
			m.remaining = value
		case field == headerField && content != nil:
			if n := len(m.header); n < len(previousHeader) && previousHeader[n] == string(content) {
				m.header = slices.Clip(previousHeader[:n+1])
				break
			}
			previousHeader = nil
			m.header, err = appendName(m.header, content, maxHeaderStrings)
		case field == extraHeaderField && content != nil:
			previousHeader = nil
			m.header, err = appendName(m.header, content, maxHeaderStrings+2)
		case field == methodField && content != nil:
			m.method, err = internMethod(content)
		}
		return err
	})
}

// internMethod converts name to an interned string.
func (c *columns) internMethod(name []byte) (string, error) {
	if method, ok := c.methodCache[string(name)]; ok {
		return method, nil
	}
	if !utf8.Valid(name) {
		return "", errors.New("method name is not valid UTF-8")
	}
	if c.methodCache == nil {
		c.methodCache = map[string]string{}
	} else if len(c.methodCache) == maxCachedMethods {
		clear(c.methodCache)
	}
	method := string(name)
	if len(method) <= maxCachedMethods {
		c.methodCache[method] = method
	}
	return method, nil
}

// forEachField calls f for each varint or bytes field in raw, and skips other fields. content
// is non-nil for a bytes field.
func forEachField(raw []byte, visit func(field protowire.Number, value uint64, content []byte) error) error {
	for len(raw) > 0 {
		field, wireType, n := protowire.ConsumeTag(raw)
		switch {
		case n < 0:
			return protowire.ParseError(n)
		case field > protowire.MaxValidNumber:
			return fmt.Errorf("invalid field number %d", field)
		}
		raw = raw[n:]
		var value uint64
		var content []byte
		switch wireType {
		case protowire.VarintType:
			value, n = protowire.ConsumeVarint(raw)
		case protowire.BytesType:
			content, n = protowire.ConsumeBytes(raw)
		default:
			if n = protowire.ConsumeFieldValue(field, wireType, raw); n >= 0 {
				raw = raw[n:]
				continue
			}
		}
		if n < 0 {
			return protowire.ParseError(n)
		}
		if err := visit(field, value, content); err != nil {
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
