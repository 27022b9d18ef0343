// Package frames is the exercise Frames.
package frames

import (
	"encoding/binary"
	"errors"
	"fmt"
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

// Write allocates the whole frame at once.
func Write(w io.Writer, payload []byte) error {
	if len(payload) > Limit {
		return fmt.Errorf("%d: %w", len(payload), ErrTooLarge)
	}
	frame := make([]byte, Head+len(payload))
	binary.BigEndian.PutUint32(frame, uint32(len(payload)))
	copy(frame[Head:], payload)
	if _, err := w.Write(frame); err != nil {
		return fmt.Errorf("write a frame: %w", err)
	}
	return nil
}

// Read uses a limited reader for the header and another for the payload.
func Read(r io.Reader) ([]byte, error) {
	head, err := io.ReadAll(io.LimitReader(r, Head))
	if err != nil {
		return nil, err
	}
	if len(head) == 0 {
		return nil, io.EOF
	}
	if len(head) < Head {
		return nil, fmt.Errorf("reading header: %w", io.ErrUnexpectedEOF)
	}
	length := int64(binary.BigEndian.Uint32(head))
	if length > Limit {
		return nil, ErrTooLarge
	}
	payload, err := io.ReadAll(io.LimitReader(r, length))
	if err == nil && int64(len(payload)) < length {
		err = fmt.Errorf("after %d bytes: %w", len(payload), io.ErrUnexpectedEOF)
	}
	return payload, err
}
