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
	next.ServeHTTP(timed, r)
}

// A timedWriter gives each write of a stream a deadline. Missing it ends the request's context.
type timedWriter struct {
	http.ResponseWriter

	control     http.ResponseController
	timeout     time.Duration
	multiplexed bool // HTTP/2, where a deadline ends the stream even if nothing is being written
}

func (w *timedWriter) extend() {
	_ = w.control.SetWriteDeadline(time.Now().Add(w.timeout)) // not every writer supports deadlines
}

func (w *timedWriter) Write(p []byte) (int, error) {
	w.extend()
	return w.ResponseWriter.Write(p)
}

// FlushError is for [http.ResponseController]. Every message ends with a flush.
func (w *timedWriter) FlushError() error {
	w.extend()
	err := w.control.Flush()
	if w.multiplexed && err == nil {
		_ = w.control.SetWriteDeadline(time.Time{})
	}
	return err
}

// Flush is for Connect, which learns of an error from the next write or the context.
func (w *timedWriter) Flush() { _ = w.FlushError() }
