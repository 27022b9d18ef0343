package wire

// A Go value travels as JSON, which loses some information, such as the integer type in a field of type any. The sender appends
// that information as trailing white space, four characters per byte, so the payload remains valid JSON.
//
// This side channel is part of the stored format: posted messages and stored replies contain it, so the reader must stay. The writer
// keeps such values stored as JSON, and members of v0.17.0 look for the information here. To remove the writer, add a field for this
// data to remote.proto and to the stored messages, and write both forms until no supported release needs the white space.

// whitespace holds JSON's four white space characters. Each encodes two bits.
const whitespace = " \t\n\r"

// appendWhitespace appends p to text, encoded as white space.
func appendWhitespace(text, data []byte) []byte {
	for _, b := range data {
		text = append(text, whitespace[b>>6], whitespace[b>>4&3], whitespace[b>>2&3], whitespace[b&3])
	}
	return text
}

// cutWhitespace is the inverse of appendWhitespace. It drops trailing white space that does not
// form whole bytes.
func cutWhitespace(p []byte) (text, data []byte) {
	end := len(p)
	for end > 0 && whitespaceBits(p[end-1]) != notWhitespace {
		end--
	}
	text, p = p[:end], p[end:]
	if len(p)%4 != 0 {
		return text, nil
	}
	for i := 0; i < len(p); i += 4 {
		data = append(data, byte(whitespaceBits(p[i])<<6|whitespaceBits(p[i+1])<<4|whitespaceBits(p[i+2])<<2|whitespaceBits(p[i+3])))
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
