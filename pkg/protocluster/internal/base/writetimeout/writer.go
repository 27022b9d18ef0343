// Package writetimeout ends HTTP responses whose callers have stopped reading, without limiting how long a response may last.
package writetimeout

import (
	"io"
	"net/http"
	"sync"
	"time"
)

// Chunk is how many bytes a caller must read within the timeout, apart from the effect of its own buffers.
const Chunk = 32 << 10

// A Writer gives each write of a response a deadline. Missing it ends the request's context.
// A handler must flush before it pauses, and call Extend when it returns. For other handlers, use [Handler].
type Writer struct {
	http.ResponseWriter

	control     http.ResponseController
	timeout     time.Duration
	multiplexed bool // HTTP/2, where a deadline ends the stream even if nothing is being written

	mu       sync.Mutex // a handler may set its deadline from another goroutine, to interrupt a write
	deadline time.Time  // zero if there is none
	yielded  bool       // the deadline belongs to the handler from now on
}

// NewWriter wraps w, which responds to r.
func NewWriter(w http.ResponseWriter, r *http.Request, timeout time.Duration) *Writer {
	return &Writer{ResponseWriter: w, control: *http.NewResponseController(w), timeout: timeout, multiplexed: r.ProtoMajor > 1}
}

// Extend moves the deadline to at least the timeout from now. That is costly, so it adds a tenth to last for later writes.
func (w *Writer) Extend() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if !w.yielded && time.Until(w.deadline) < w.timeout {
		w.deadline = time.Now().Add(w.timeout).Add(w.timeout / 10)
		_ = w.control.SetWriteDeadline(w.deadline) // not every writer supports deadlines
	}
}

// suspend lets the handler pause until its next write.
func (w *Writer) suspend() {
	if !w.multiplexed {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if !w.yielded {
		w.deadline = time.Time{}
		_ = w.control.SetWriteDeadline(w.deadline)
	}
}

func (w *Writer) yield() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.yielded = true
}

// Send writes its arguments in order, and flushes them.
func (w *Writer) Send(before string, data []byte, after string) error {
	if err := w.Buffer(before, data, after); err != nil {
		return err
	}
	return w.flush()
}

// Buffer is like Send, but leaves the flush to its caller.
func (w *Writer) Buffer(before string, data []byte, after string) error {
	w.Extend()
	_, _ = io.WriteString(w.ResponseWriter, before) // an error recurs
	_, _ = w.Write(data)
	_, err := io.WriteString(w.ResponseWriter, after)
	return err
}

// Write allows the timeout for each [Chunk] of p. Even an empty write commits the header.
func (w *Writer) Write(p []byte) (int, error) {
	for written := 0; ; {
		w.Extend()
		n, err := w.ResponseWriter.Write(p[written:min(written+Chunk, len(p))])
		if written += n; err != nil || written == len(p) {
			return written, err
		}
	}
}

func (w *Writer) flush() error {
	defer w.suspend()
	return w.control.Flush()
}

// FlushError is for [http.ResponseController].
func (w *Writer) FlushError() error {
	w.Extend()
	return w.flush()
}

// Flush implements [http.Flusher]. The handler learns of an error from the next write or the context.
func (w *Writer) Flush() { _ = w.FlushError() }

// SetWriteDeadline replaces the timeout for the rest of the response.
func (w *Writer) SetWriteDeadline(deadline time.Time) error {
	w.yield()
	return w.control.SetWriteDeadline(deadline)
}

// SetReadDeadline sets the deadline for reading the request's body.
func (w *Writer) SetReadDeadline(deadline time.Time) error {
	return w.control.SetReadDeadline(deadline)
}

// Unwrap is for [http.ResponseController].
func (w *Writer) Unwrap() http.ResponseWriter { return w.ResponseWriter }
