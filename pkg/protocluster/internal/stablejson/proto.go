package stablejson

import (
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
)

// MarshalProto is like options.Marshal, but omits the spaces that protojson adds in some programs to keep its output unstable.
// The options must not ask for several lines.
func MarshalProto(options protojson.MarshalOptions, m proto.Message) ([]byte, error) {
	const usualSize = 128 // protojson would begin at 8 bytes, and double its buffer from there
	text, err := options.MarshalAppend(make([]byte, 0, usualSize), m)
	if err != nil {
		return nil, err
	}
	return removeSpaces(text), nil
}

// removeSpaces removes the spaces outside the strings of the valid JSON text, in place. It is several times as fast as json.Compact.
func removeSpaces(text []byte) []byte {
	n, inString, escaped := 0, false, false
	for _, c := range text {
		switch {
		case escaped:
			escaped = false
		case c == '\\':
			escaped = true
		case c == '"':
			inString = !inString
		case c == ' ' && !inString:
			continue
		}
		text[n] = c
		n++
	}
	return text[:n]
}
