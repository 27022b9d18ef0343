package gateway

import (
	"net"
	"net/http"
	"strconv"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/writetimeout"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
)

// When a member stops, all of its viewers reconnect. The header spreadHeader of each stream asks its caller to do so at a random
// time within spreadPerStream for each stream that is open, so that the other members see about the same rate whatever their number.
const (
	spreadHeader    = "Grain-Reconnect-Within-Ms"
	spreadPerStream = time.Millisecond
)

// serveStream serves a streaming method, whose request is body. Hijacking the connection would save memory, but middleware and
// http.Server.Shutdown would lose the stream.
func (h *handler) serveStream(w *writetimeout.Writer, r *http.Request, body []byte, next http.Handler) {
	if conn, ok := r.Context().Value(connKey{}).(net.Conn); ok {
		limitUnacknowledged(conn, h.limits.WriteTimeout) // heartbeats alone never fill the buffers, so no write would time out
		if r.ProtoMajor == 1 {
			defer limitUnacknowledged(conn, 0) // the next request may be for a route whose caller can pause for longer
		}
	}

	spread := time.Duration(inspect.Of(h.gateway.node).Gateways.Streams.Load()) * spreadPerStream
	w.Header().Set(spreadHeader, strconv.FormatInt(spread.Milliseconds(), 10))
	w.Header().Set("X-Accel-Buffering", "no") // by default, nginx holds messages until its buffer is full
	if r.Header.Get("Content-Type") == jsonType {
		h.serveLines(w, r, body, next)
		return
	}
	r.Body = &consumedBody{body}
	if _, flushes := w.ResponseWriter.(http.Flusher); !flushes {
		next.ServeHTTP(w.ResponseWriter, r) // Connect explains what is missing
		return
	}
	next.ServeHTTP(w, r)
}
