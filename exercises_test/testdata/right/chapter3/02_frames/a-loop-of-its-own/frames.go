// Package frames is the exercise Frames.
package frames

import (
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

// Write encodes the length with bit shifts.
func Write(w io.Writer, payload []byte) error {
	n := len(payload)
	if n > Limit {
		return ErrTooLarge
	}
	_, err := w.Write(append([]byte{byte(n >> 24), byte(n >> 16), byte(n >> 8), byte(n)}, payload...))
	return err
}

// Read loops until it has the whole frame.
func Read(r io.Reader) ([]byte, error) {
	head, err := exactly(r, Head)
	if err != nil {
		return nil, err
	}
	n := int64(head[0])<<24 | int64(head[1])<<16 | int64(head[2])<<8 | int64(head[3])
	if n > Limit {
		return nil, ErrTooLarge
	}
	payload, err := exactly(r, int(n))
	if err == io.EOF {
		return nil, io.ErrUnexpectedEOF
	}
	return payload, err
}

func exactly(r io.Reader, n int) ([]byte, error) {
	p := make([]byte, n)
	for got := 0; got < n; {
		more, err := r.Read(p[got:])
		got += more
		switch {
		case got == n:
		case err == io.EOF && got > 0:
			return nil, io.ErrUnexpectedEOF
		case err != nil:
			return nil, err
		}
	}
	return p, nil
}
