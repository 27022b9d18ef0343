package wire

import "slices"

// This file appends binary data to a JSON text in such a way that the result is still valid JSON.
//
// A Go value is sent as JSON, which loses some information, such as whether a number in a field of type any was an int. The sender
// appends that information as trailing white space, which JSON parsers ignore. JSON has four white space characters, so each can
// stand for two bits, and a byte takes four of them. For example, 0b00_01_10_11 becomes " \t\n\r".
//
// This is part of the stored format: posted messages and stored replies contain such white space, so cutWhitespace must stay.
// appendWhitespace is needed to keep those values stored as JSON, and because members of v0.17.0 look for the information here. To
// remove it, add a field for this data to remote.proto and to the stored messages, and write both forms until no supported release
// needs the white space.

// whitespace holds JSON's four white space characters. The index of each is the two bits that it stands for.
const whitespace = " \t\n\r"

// appendWhitespace appends data to text, encoded as white space. The highest bits of each byte come first.
func appendWhitespace(text, data []byte) []byte {
	for _, b := range data {
		text = append(text, whitespace[b>>6], whitespace[b>>4&3], whitespace[b>>2&3], whitespace[b&3])
	}
	return text
}

// cutWhitespace is the inverse of appendWhitespace. If the trailing white space does not form whole bytes, it is only white space,
// and data is nil.
func cutWhitespace(payload []byte) (text, data []byte) {
	end := len(payload)
	for end > 0 && whitespaceBits(payload[end-1]) != notWhitespace {
		end--
	}
	text, suffix := payload[:end], payload[end:]
	if len(suffix)%4 != 0 {
		return text, nil
	}

	for chars := range slices.Chunk(suffix, 4) {
		b := whitespaceBits(chars[0])<<6 | whitespaceBits(chars[1])<<4 | whitespaceBits(chars[2])<<2 | whitespaceBits(chars[3])
		data = append(data, byte(b))
	}
	return text, data
}

const notWhitespace = -1

// whitespaceBits returns the two bits that c encodes, or notWhitespace.
func whitespaceBits(c byte) int {
	switch c {
	case ' ':
		return 0
	case '\t':
		return 1
	case '\n':
		return 2
	case '\r':
		return 3
	}
	return notWhitespace
}
