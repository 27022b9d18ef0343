package codec

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
)

// An encoder holds the options for writing JSON.
type encoder struct{ enumNumbers bool }

// marshal encodes v deterministically.
func (e encoder) marshal(v any) ([]byte, error) {
	var text bytes.Buffer
	if m, ok := v.(proto.Message); ok {
		data, err := protojson.MarshalOptions{UseEnumNumbers: e.enumNumbers}.Marshal(m)
		if err == nil {
			err = json.Compact(&text, data) // protojson adds random whitespace
		}
		return text.Bytes(), err
	}
	w := json.NewEncoder(&text)
	w.SetEscapeHTML(false)
	if err := w.Encode(v); err != nil {
		return nil, err
	}
	data := bytes.TrimSuffix(text.Bytes(), []byte("\n"))
	if hasInvalidUTF8(data) {
		return nil, errors.New("a string is not valid UTF-8 and would be corrupted; use []byte instead")
	}
	return data, nil
}

// hasInvalidUTF8 reports whether encoding/json replaced invalid bytes while producing data.
// It writes the replacement as an escape, but writes a genuine U+FFFD literally.
func hasInvalidUTF8(data []byte) bool {
	const replaced = `\ufffd`
	for {
		i := bytes.IndexByte(data, '\\')
		switch {
		case i < 0:
			return false
		case bytes.HasPrefix(data[i:], []byte(replaced)):
			return true
		}
		data = data[i+2:] // an escape is at least two bytes long
	}
}

// unmarshal decodes data, rejecting unknown fields and trailing data.
func unmarshal(data []byte, into any) error {
	if m, ok := into.(proto.Message); ok {
		return protojson.Unmarshal(data, m)
	}
	r := json.NewDecoder(bytes.NewReader(data))
	r.DisallowUnknownFields()
	if err := r.Decode(into); err != nil {
		return err
	}
	if _, err := r.Token(); !errors.Is(err, io.EOF) {
		return errors.New("unexpected data after the JSON value")
	}
	return nil
}
