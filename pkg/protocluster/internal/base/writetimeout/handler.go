package writetimeout

import (
	"bufio"
	"io"
	"net"
	"net/http"
	"time"
)

// Handler gives each write of next the timeout, until next sets its own write deadline or hijacks the connection.
// next may pause at any point, and its writer keeps the optional interfaces that an [http.Server] provides.
func Handler(next http.Handler, timeout time.Duration) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		out := response{NewWriter(w, r, timeout)}
		defer out.Extend() // for the end of the response, which the server writes later
		if pusher, ok := w.(http.Pusher); ok {
			next.ServeHTTP(http2Response{out, pusher}, r)
		} else {
			next.ServeHTTP(http1Response{out}, r)
		}
	})
}

// A response is a Writer whose handler may pause without flushing.
type response struct{ *Writer }

func (w response) Write(p []byte) (int, error) {
	if w.multiplexed && len(p) <= Chunk {
		return w.writeWithTimer(p)
	}
	defer w.suspend()
	return w.Writer.Write(p)
}

// writeWithTimer sets a deadline only once it has passed. On HTTP/2, setting one costs far more than a small write.
func (w response) writeWithTimer(p []byte) (int, error) {
	fired := make(chan struct{})
	timer := time.AfterFunc(w.timeout, func() {
		defer close(fired)
		w.mu.Lock()
		defer w.mu.Unlock()
		if !w.yielded {
			_ = w.control.SetWriteDeadline(time.Unix(1, 0))
		}
	})
	n, err := w.ResponseWriter.Write(p)
	if !timer.Stop() {
		<-fired // the writer must not be used after the handler has returned
	}
	return n, err
}

func (w response) WriteString(s string) (int, error) { return w.Write([]byte(s)) }

func (w response) CloseNotify() <-chan bool {
	return w.ResponseWriter.(http.CloseNotifier).CloseNotify() //nolint:staticcheck // some routers still require it
}

type http2Response struct {
	response
	http.Pusher
}

type http1Response struct{ response }

func (w http1Response) ReadFrom(r io.Reader) (int64, error) { return io.Copy(w.response, r) }

func (w http1Response) Hijack() (net.Conn, *bufio.ReadWriter, error) {
	w.Extend() // the server flushes the header, and then clears the deadline
	w.yield()
	return w.control.Hijack()
}
