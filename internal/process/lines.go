package process

import (
	"bytes"
	"io"
)

// Lines returns a writer, for a command's Stdout, that calls handle with each complete line, without its newline.
// The process may block until handle returns.
func Lines(handle func(line []byte)) io.Writer { return &lineWriter{handle: handle} }

type lineWriter struct {
	handle  func(line []byte)
	partial []byte
}

func (w *lineWriter) Write(b []byte) (int, error) {
	w.partial = append(w.partial, b...)
	for {
		line, rest, complete := bytes.Cut(w.partial, []byte("\n"))
		if !complete {
			return len(b), nil
		}
		w.handle(line)
		w.partial = rest
	}
}
