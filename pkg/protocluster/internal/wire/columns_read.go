package wire

import (
	"errors"
	"fmt"
	"slices"
	"unicode/utf8"

	"google.golang.org/protobuf/encoding/protowire"
)

// read decodes a batch from another node into c, which must have been reset. c.payload then points into raw. Reader.Read calls it.
//
// The input is not trusted. read enforces the limits of a batch as it goes, so that a few megabytes of tiny fields can't cause huge
// allocations. It skips unknown fields, as protobuf requires.
func (c *columns) read(raw []byte) error {
	const maxFields = 10 * BatchCount
	fields := 0
	return forEachField(raw, func(field protowire.Number, value uint64, content []byte) (err error) {
		fields++
		if fields > maxFields {
			return tooMany(maxFields)
		}

		isVarint := content == nil
		switch {
		case isVarint && field >= typeNumbersField && field <= sizesField: // protobuf also allows numbers to be sent one by one
			column := c.numberColumns()[field-typeNumbersField]
			*column, err = appendNumber(*column, value)
		case isVarint: // no other field is a number
		case field <= senderIDsField: // one of the three lists of names
			column := c.nameColumns()[field-typeNamesField]
			*column, err = appendName(*column, content, BatchCount)
		case field <= sizesField: // one of the four numeric columns
			column := c.numberColumns()[field-typeNumbersField]
			*column, err = appendNumbers(*column, content)
		case field == payloadField:
			c.payload = content
		case field == metaField && len(c.metas) == BatchCount:
			err = tooMany(BatchCount)
		case field == metaField:
			previousHeader := c.lastHeader()
			c.metas = append(c.metas, messageMeta{})
			err = c.metas[len(c.metas)-1].read(content, previousHeader, c)
		}
		return err
	})
}

// read decodes raw into m. Consecutive messages often have the same header, so m.header is a subslice of previousHeader for as long as
// the two agree, which allocates nothing.
func (m *messageMeta) read(raw []byte, previousHeader []string, batch *columns) error {
	return forEachField(raw, func(field protowire.Number, value uint64, content []byte) (err error) {
		switch {
		case field == indexField && content == nil:
			m.index = uint32(value)
		case field == remainingField && content == nil:
			m.remaining = value
		case field == headerField && content != nil:
			if n := len(m.header); n < len(previousHeader) && previousHeader[n] == string(content) {
				m.header = slices.Clip(previousHeader[:n+1]) // a later append must not overwrite the previous header
				break
			}
			previousHeader = nil
			m.header, err = appendName(m.header, content, maxHeaderStrings)
		case field == extraHeaderField && content != nil:
			previousHeader = nil
			m.header, err = appendName(m.header, content, maxHeaderStrings+2)
		case field == methodField && content != nil:
			m.method, err = batch.internMethod(content)
		}
		return err
	})
}

// internMethod converts name to a string. The same few methods are called all the time, so it caches them to avoid an allocation.
func (c *columns) internMethod(name []byte) (string, error) {
	const maxCachedMethods, maxCachedLength = 256, 256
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
	if len(method) <= maxCachedLength {
		c.methodCache[method] = method
	}
	return method, nil
}

// forEachField calls visit for each varint or bytes field of the protobuf message in raw, and skips other fields. It passes a
// varint in value, with a nil content. For a bytes field, content is never nil.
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
			n = protowire.ConsumeFieldValue(field, wireType, raw)
			if n >= 0 { // skip the field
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

func appendName(column []string, name []byte, limit int) ([]string, error) {
	switch {
	case len(column) == limit:
		return column, tooMany(limit)
	case !utf8.Valid(name):
		return column, errors.New("name is not valid UTF-8")
	}
	return append(column, string(name)), nil
}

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
		if v > maxOneByteVarint {
			v, n = protowire.ConsumeVarint(packed)
			if n < 0 {
				return column, protowire.ParseError(n)
			}
		}
		column = append(column, uint32(v))
		packed = packed[n:]
	}
	return column, nil
}

func tooMany(limit int) error { return fmt.Errorf("more than %d elements", limit) }

// check returns an error if the columns that read has decoded don't fit together.
func (c *columns) check() error {
	n := len(c.typeNumbers)
	if len(c.targetIndexes) != n || len(c.senderNumbers) != n || len(c.sizes) != n {
		return fmt.Errorf("columns have different lengths: %d, %d, %d and %d", n, len(c.targetIndexes), len(c.senderNumbers), len(c.sizes))
	}

	var total uint64
	for _, size := range c.sizes {
		total += uint64(size)
	}
	if total != uint64(len(c.payload)) {
		return fmt.Errorf("message sizes add up to %d bytes, but the payload has %d", total, len(c.payload))
	}

	for i := 1; i < len(c.metas); i++ {
		if c.metas[i].index < c.metas[i-1].index {
			return errors.New("metadata is not in message order")
		}
	}
	return nil
}
