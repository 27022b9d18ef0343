// Package frames is the exercise Frames: length-prefixed framing of messages on a byte stream.
package frames

import (
	"errors"
	"io"

	"github.com/protocluster/workshop/chapters/todo"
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
	return todo.Error("3.2")
}

// Read reads exactly one frame from r and returns its payload in a new slice.
//
// It returns [io.EOF] if r ends between frames, and [io.ErrUnexpectedEOF] if r ends
// inside a frame. If the header announces a payload that is too large, Read returns
// [ErrTooLarge] without allocating memory for it.
func Read(r io.Reader) ([]byte, error) {
	return nil, todo.Error("3.2")
}
