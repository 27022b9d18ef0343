package gateway

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/binary"
	"io"
	"net/http"
	"slices"
	"strings"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/writetimeout"
)

// envelopeBytes is the size of the flags and length that precede a message in a Connect stream.
const envelopeBytes = 5

// lineWriter converts a Connect stream to one JSON object per line, which curl and fetch can
// read without a library. A message becomes {"result": …}. The last line is Connect's
// end-of-stream object. A blank line is a heartbeat.
type lineWriter struct {
	header  http.Header // discarded, because a heartbeat may already have sent the headers
	pending []byte      // an incomplete envelope

	heartbeat // its lock guards the fields below

	out      *writetimeout.Writer
	flushed  time.Time // when a line was last flushed
	buffered bool      // lines are waiting for flushBurst
}

// burstTime is how long a line that closely follows a flush waits for others, so that they share a system call.
const burstTime = time.Millisecond

// These surround a message.
const beforeResult, afterResult = `{"result":`, "}\n"

// linesKey is the context key for the lineWriter of a stream.
type linesKey struct{}

// serveLines calls the streaming handler next with the JSON request in body.
func (h *handler) serveLines(w *writetimeout.Writer, r *http.Request, body []byte, next http.Handler) {
	body, err := decompress(body, r.Header.Get("Content-Encoding"), int64(h.limits.MaxRequestBytes))
	if err != nil {
		reject(w, r, err)
		return
	}
	r.Header.Set("Content-Type", "application/connect+json")
	r.Header.Del("Connect-Accept-Encoding")
	r.Header.Del("Connect-Content-Encoding") // Connect would compress the replies in the same way
	r.Body = &consumedBody{slices.Concat(binary.BigEndian.AppendUint32([]byte{0}, uint32(len(body))), body)}
	w.Header().Set("Content-Type", "application/x-ndjson")
	lines := &lineWriter{header: http.Header{}, out: w}
	lines.start(func() { _ = w.Send("", nil, "\n") }) // the request's context ends if the caller is gone
	defer lines.close()
	next.ServeHTTP(lines, r.WithContext(context.WithValue(r.Context(), linesKey{}, lines)))
}

// decompress returns the content of a request's body, or a status error. It expands the body to at most limit bytes.
func decompress(body []byte, encoding string, limit int64) ([]byte, error) {
	switch {
	case len(body) == 0 || encoding == "" || strings.EqualFold(encoding, "identity"):
		return body, nil
	case !strings.EqualFold(encoding, "gzip"):
		return nil, status.Errorf(codes.Unimplemented, "gateway: unsupported Content-Encoding %.100q; use gzip or none", encoding)
	}
	reader, err := gzip.NewReader(bytes.NewReader(body))
	if err == nil {
		body, err = io.ReadAll(io.LimitReader(reader, limit+1))
	}
	if err != nil {
		return nil, status.Errorf(codes.InvalidArgument, "gateway: decompress request: %v", err)
	}
	if int64(len(body)) > limit {
		return nil, status.Errorf(codes.ResourceExhausted, "gateway: the decompressed request exceeds the limit of %d bytes", limit)
	}
	return body, nil
}

func (l *lineWriter) Header() http.Header { return l.header }
func (*lineWriter) WriteHeader(int)       {}
func (*lineWriter) Flush()                {}

func (l *lineWriter) Write(p []byte) (int, error) {
	for l.pending = append(l.pending, p...); len(l.pending) >= envelopeBytes; {
		end := envelopeBytes + int(binary.BigEndian.Uint32(l.pending[1:]))
		if len(l.pending) < end {
			break
		}
		before, after := "", "\n"
		if l.pending[0] == 0 {
			before, after = beforeResult, afterResult
		}
		if err := l.send(before, l.pending[envelopeBytes:end], after); err != nil {
			return 0, err
		}
		l.pending = l.pending[end:]
	}
	return len(p), nil
}

// send writes a line. It flushes that at once, unless it is part of a burst.
func (l *lineWriter) send(before string, json []byte, after string) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case l.buffered:
	case time.Since(l.flushed) < burstTime:
		l.buffered = true
		time.AfterFunc(burstTime, l.flushBurst)
	default:
		l.flushed = time.Now()
		return l.out.Send(before, json, after)
	}
	return l.out.Buffer(before, json, after)
}

// flushBurst flushes the buffered lines, if there are any. It has no effect after close.
func (l *lineWriter) flushBurst() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.buffered {
		l.buffered, l.flushed = false, time.Now()
		l.out.Flush()
	}
}

// close flushes the last lines. The response is not used afterward.
func (l *lineWriter) close() {
	l.stop()
	l.flushBurst()
}
