// Package frames is the exercise Frames.
package frames

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
)

const (
	// Head is the size of a frame's header.
	Head = 4
	// Limit is the maximum size of a payload, in bytes.
	Limit = 1 << 20
)

// ErrTooLarge reports that a payload exceeds [Limit].
var ErrTooLarge = errors.New("frames: payload too large")

// Write builds the frame in a buffer.
func Write(w io.Writer, payload []byte) error {
	if len(payload) > Limit {
		return ErrTooLarge
	}
	var frame bytes.Buffer
	_ = binary.Write(&frame, binary.BigEndian, int32(len(payload)))
	frame.Write(payload)
	_, err := frame.WriteTo(w)
	return err
}

// Read grows its buffer as the payload arrives.
func Read(r io.Reader) ([]byte, error) {
	var length uint32
	if err := binary.Read(r, binary.BigEndian, &length); err != nil {
		return nil, err
	}
	if length > Limit {
		return nil, ErrTooLarge
	}
	var payload bytes.Buffer
	n, err := io.CopyN(&payload, r, int64(length))
	if n < int64(length) && errors.Is(err, io.EOF) {
		err = io.ErrUnexpectedEOF
	}
	return payload.Bytes(), err
}
