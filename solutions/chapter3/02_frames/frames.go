// Package frames is the exercise Frames: length-prefixed framing of messages on a byte stream.
package frames

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
)

const (
	// Head is the size of a frame's header, which holds the payload length in big-endian
	// order.
	Head = 4
	// Limit is the maximum size of a payload, in bytes.
	Limit = 1 << 20
)

// ErrTooLarge reports that a payload exceeds [Limit].
var ErrTooLarge = errors.New("frames: payload too large")

// Write writes one frame: the length of payload in [Head] bytes, followed by payload. It
// makes a single call to w.Write, so that frames from concurrent writers do not
// interleave. If payload is too large, Write returns [ErrTooLarge] and writes nothing.
func Write(w io.Writer, payload []byte) error {
	if len(payload) > Limit {
		return fmt.Errorf("%w: %d bytes", ErrTooLarge, len(payload))
	}
	frame := binary.BigEndian.AppendUint32(make([]byte, 0, Head+len(payload)), uint32(len(payload)))
	_, err := w.Write(append(frame, payload...))
	return err
}

// Read reads exactly one frame from r and returns its payload in a new slice.
//
// It returns [io.EOF] if r ends between frames, and [io.ErrUnexpectedEOF] if r ends
// inside a frame. If the header announces a payload that is too large, Read returns
// [ErrTooLarge] without allocating memory for it.
func Read(r io.Reader) ([]byte, error) {
	var head [Head]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return nil, err
	}
	length := binary.BigEndian.Uint32(head[:])
	if length > Limit {
		return nil, fmt.Errorf("%w: %d bytes", ErrTooLarge, length)
	}
	payload := make([]byte, length)
	_, err := io.ReadFull(r, payload)
	if errors.Is(err, io.EOF) {
		err = io.ErrUnexpectedEOF // the stream ended after the header
	}
	return payload, err
}
