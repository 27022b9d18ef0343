package writetimeout_test

import (
	"context"
	"io"
	"net"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc/test/bufconn"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/writetimeout"
)

const timeout, pause = 10 * time.Second, time.Minute

var (
	both  = []string{"HTTP1", "HTTP2"}
	large = make([]byte, 256<<10) // exceeds the buffers
)

// serve calls route in each protocol. The caller reads only after an hour, and must then get want, or an error if that is empty.
func serve(t *testing.T, protocols []string, want string, route func(t *testing.T, w http.ResponseWriter)) {
	t.Helper()
	for _, protocol := range protocols {
		t.Run(protocol, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				listener := bufconn.Listen(16 << 10)
				server := &http.Server{Protocols: new(http.Protocols), ReadHeaderTimeout: 24 * time.Hour,
					Handler: writetimeout.Handler(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { route(t, w) }), timeout)}
				server.Protocols.SetHTTP1(protocol == "HTTP1")
				server.Protocols.SetUnencryptedHTTP2(protocol == "HTTP2")
				go func() { _ = server.Serve(listener) }()
				defer server.Close()
				transport := &http.Transport{Protocols: server.Protocols, HTTP2: &http.HTTP2Config{MaxReceiveBufferPerStream: 64 << 10},
					DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) { return listener.DialContext(ctx) }}
				r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://api/", nil)
				require.NoError(t, err)
				response, err := transport.RoundTrip(r)
				require.NoError(t, err)
				defer response.Body.Close()
				assert.Equal(t, http.StatusOK, response.StatusCode)
				<-time.After(time.Hour)
				body, err := io.ReadAll(response.Body)
				if want == "" {
					require.Error(t, err)
					return
				}
				require.NoError(t, err)
				assert.Equal(t, want, string(body))
			})
		})
	}
}

func assertWriteFailsAfter(t *testing.T, w io.Writer, want time.Duration) {
	t.Helper()
	began := time.Now()
	_, err := w.Write(large)
	assert.Equal(t, want, time.Since(began))
	assert.Error(t, err)
}

func TestHandler_EndsAnUnreadResponse(t *testing.T) {
	serve(t, both, "", func(t *testing.T, w http.ResponseWriter) { assertWriteFailsAfter(t, w, timeout+timeout/10) })
}

func TestHandler_YieldsToADeadline(t *testing.T) {
	for _, own := range []time.Duration{time.Second, pause} {
		serve(t, both, "", func(t *testing.T, w http.ResponseWriter) {
			assert.NoError(t, http.NewResponseController(w).SetWriteDeadline(time.Now().Add(own)))
			w.(http.Flusher).Flush()
			assertWriteFailsAfter(t, w, own)
		})
	}
}

func TestHandler_LeavesAHijackedConnectionAlone(t *testing.T) {
	serve(t, both[:1], string(large), func(t *testing.T, w http.ResponseWriter) {
		if conn, _, err := w.(http.Hijacker).Hijack(); assert.NoError(t, err) {
			go func() { // outlasts the handler
				defer conn.Close()
				<-time.After(pause)
				_, _ = conn.Write(append([]byte("HTTP/1.0 200 OK\r\n\r\n"), large...))
			}()
		}
	})
}

func TestHandler_AllowsPauses(t *testing.T) {
	serve(t, both, "ab", func(t *testing.T, w http.ResponseWriter) {
		_, _ = io.WriteString(w, "a")
		<-time.After(pause)
		assert.NoError(t, http.NewResponseController(w).Flush())
		<-time.After(pause)
		_, _ = io.WriteString(w, "b")
		<-time.After(pause)
	})
}

func is[T any](w http.ResponseWriter) bool {
	_, ok := w.(T)
	return ok
}

func TestHandler_KeepsOptionalInterfaces(t *testing.T) {
	interfaces := func(w http.ResponseWriter) []bool {
		return []bool{is[http.Flusher](w), is[http.Hijacker](w), is[http.Pusher](w), is[io.ReaderFrom](w), is[io.StringWriter](w),
			is[interface{ CloseNotify() <-chan bool }](w)}
	}
	serve(t, both, "ok", func(t *testing.T, w http.ResponseWriter) {
		assert.Equal(t, interfaces(w.(interface{ Unwrap() http.ResponseWriter }).Unwrap()), interfaces(w))
		assert.NoError(t, http.NewResponseController(w).EnableFullDuplex())
		_, _ = io.WriteString(w, "ok")
	})
}
