package gateway

import (
	"io"
	"net/http"
	"time"
)

// A timedWriter gives each write of a response a deadline. Missing it ends the request's context.
type timedWriter struct {
	http.ResponseWriter

	control     http.ResponseController
	timeout     time.Duration
	deadline    time.Time // zero if there is none
	multiplexed bool      // HTTP/2, where a deadline ends the stream even if nothing is being written
}

// extend moves the deadline to at least the timeout from now. That is costly, so it adds a tenth to last for later writes.
func (w *timedWriter) extend() {
	if time.Until(w.deadline) < w.timeout {
		w.deadline = time.Now().Add(w.timeout).Add(w.timeout / 10)
		_ = w.control.SetWriteDeadline(w.deadline) // not every writer supports deadlines
	}
}

// send writes its arguments in order, and flushes them.
func (w *timedWriter) send(before string, data []byte, after string) error {
	w.extend()
	_, _ = io.WriteString(w.ResponseWriter, before) // an error recurs
	_, _ = w.Write(data)
	if _, err := io.WriteString(w.ResponseWriter, after); err != nil {
		return err
	}
	return w.flush()
}

// writeChunk is how much a caller must read within the timeout, apart from the effect of its own buffers.
const writeChunk = 32 << 10

func (w *timedWriter) Write(p []byte) (written int, err error) {
	for err == nil && written < len(p) {
		var n int
		w.extend()
		n, err = w.ResponseWriter.Write(p[written:min(written+writeChunk, len(p))])
		written += n
	}
	return written, err
}

// flush ends every message.
func (w *timedWriter) flush() error {
	err := w.control.Flush()
	if w.multiplexed && err == nil {
		w.deadline = time.Time{}
		_ = w.control.SetWriteDeadline(w.deadline)
	}
	return err
}

// Flush is for Connect, which learns of an error from the next write or the context.
func (w *timedWriter) Flush() {
	w.extend()
	_ = w.flush()
}

// Unwrap is for [http.ResponseController].
func (w *timedWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }
