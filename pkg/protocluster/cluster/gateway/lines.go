package gateway

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"net/http"
	"slices"
	"sync"
	"time"
)

// envelopeBytes is the size of the flags and length that precede a message in a Connect stream.
const envelopeBytes = 5

// lineWriter converts a Connect stream to one JSON object per line, which curl and fetch can
// read without a library. A message becomes {"result": …}. The last line is Connect's
// end-of-stream object. A blank line is a heartbeat.
type lineWriter struct {
	header  http.Header // discarded, because a heartbeat may already have sent the headers
	pending []byte      // an incomplete envelope

	mu  sync.Mutex // serializes messages and heartbeats
	out http.ResponseWriter
}

// serveLines calls the streaming handler next with the JSON request in body.
func serveLines(w http.ResponseWriter, r *http.Request, body []byte, next http.Handler) {
	r.Header.Set("Content-Type", "application/connect+json")
	r.Header.Del("Connect-Accept-Encoding")
	r.Body = io.NopCloser(bytes.NewReader(slices.Concat(binary.BigEndian.AppendUint32([]byte{0}, uint32(len(body))), body)))
	w.Header().Set("Content-Type", "application/x-ndjson")
	lines := &lineWriter{header: http.Header{}, out: w}
	stop := beat(time.NewTimer(heartbeatInterval), func() {
		_ = lines.send("%s\n", nil) // the request's context ends if the caller is gone
	})
	defer stop()
	next.ServeHTTP(lines, r)
}

func (l *lineWriter) Header() http.Header { return l.header }
func (*lineWriter) WriteHeader(int)       {}
func (*lineWriter) Flush()                {}

func (l *lineWriter) Write(p []byte) (int, error) {
	for l.pending = append(l.pending, p...); len(l.pending) >= envelopeBytes; {
		end, format := envelopeBytes+int(binary.BigEndian.Uint32(l.pending[1:])), "%s\n"
		if len(l.pending) < end {
			break
		}
		if l.pending[0] == 0 {
			format = `{"result":%s}` + "\n"
		}
		if err := l.send(format, l.pending[envelopeBytes:end]); err != nil {
			return 0, err
		}
		l.pending = l.pending[end:]
	}
	return len(p), nil
}

func (l *lineWriter) send(format string, message []byte) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if _, err := fmt.Fprintf(l.out, format, message); err != nil {
		return err
	}
	return http.NewResponseController(l.out).Flush()
}
