package gateway

import (
	"bytes"
	"io"
	"net/http"
	"strconv"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/inspect"
)

// When a member stops, all of its viewers reconnect. The header spreadHeader of each stream asks its caller to do so at a random
// time within spreadPerStream for each stream that is open, so that the other members see about the same rate whatever their number.
const (
	spreadHeader    = "Grain-Reconnect-Within-Ms"
	spreadPerStream = time.Millisecond
)

// serveStream serves a streaming method, whose request is body.
func (h *handler) serveStream(w http.ResponseWriter, r *http.Request, body []byte, next http.Handler) {
	spread := time.Duration(inspect.Of(h.gateway.node).Gateways.Streams.Load()) * spreadPerStream
	w.Header().Set(spreadHeader, strconv.FormatInt(spread.Milliseconds(), 10))
	w.Header().Set("X-Accel-Buffering", "no") // by default, nginx holds messages until its buffer is full
	timed := &timedWriter{ResponseWriter: w, control: *http.NewResponseController(w), timeout: h.limits.WriteTimeout,
		multiplexed: r.ProtoMajor > 1}
	defer timed.extend() // for the end of the response, which the server writes later
	if r.Header.Get("Content-Type") == jsonType {
		h.serveLines(timed, r, body, next)
		return
	}
	r.Body = io.NopCloser(bytes.NewReader(body))
	if _, flushes := w.(http.Flusher); flushes { // otherwise Connect explains what is missing
		w = timed
	}
	next.ServeHTTP(w, r)
}

// A timedWriter gives each write of a stream a deadline. Missing it ends the request's context.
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
