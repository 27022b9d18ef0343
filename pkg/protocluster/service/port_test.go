package service_test

import (
	"bufio"
	"io"
	"net"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/cluster/gateway"
	"github.com/protocluster/workshop/pkg/protocluster/internal/inspect"
	"github.com/protocluster/workshop/pkg/protocluster/service"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

func TestPort_ReplacesIdleConnectionsAndRefusesOthers(t *testing.T) {
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		listener, err := c.Network.Host("api").Listen(t.Context(), ":0")
		require.NoError(t, err)
		server := gateway.Limits{}.HTTPServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path == "/stream" {
				_ = http.NewResponseController(w).Flush()
				<-r.Context().Done()
			}
		}))
		go func() {
			_ = service.ServePort(server, listener, c.Node(0).Cluster, 2)
		}()
		dial := func() net.Conn {
			conn, err := c.Network.Host("outside").Dial(t.Context(), listener.Addr().String())
			require.NoError(t, err)
			t.Cleanup(func() { _ = conn.Close() })
			return conn
		}
		get := func(path string) string {
			conn := dial()
			_, err := io.WriteString(conn, "GET "+path+" HTTP/1.1\r\nHost: api\r\n\r\n")
			require.NoError(t, err)
			response, err := http.ReadResponse(bufio.NewReader(conn), nil) //nolint:bodyclose // the connection must stay open
			require.NoError(t, err)
			return response.Status[:3] + response.Header.Get("Retry-After")
		}
		counts := &inspect.Of(c.Node(0).Cluster).Gateways
		assert.Equal(t, []string{"200", "200", "5031"}, []string{get("/stream"), get("/"), get("/")})
		testkit.Advance(service.MinIdle)
		assert.Equal(t, []string{"200", "5031"}, []string{get("/stream"), get("/")})
		for range 2 * service.MaxExcess {
			dial() // and send nothing
		}
		began := time.Now()
		assert.Equal(t, "5031", get("/"))
		assert.LessOrEqual(t, time.Since(began), 3*service.MinExcessTime)
		assert.EqualValues(t, 2, counts.Connections.Load())
		assert.EqualValues(t, 3+2*service.MaxExcess, counts.Refused(inspect.ConnectionLimit))
		require.NoError(t, server.Close())
		testkit.Advance(service.MaxExcessTime)
		assert.Zero(t, counts.Connections.Load())
	})
}

func TestPort_ClosesOnlyAConnectionThatIsNotRead(t *testing.T) {
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		listener, err := c.Network.Host("api").Listen(t.Context(), ":0")
		require.NoError(t, err)
		server := gateway.Limits{}.HTTPServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			_ = http.NewResponseController(w).Flush()
			<-time.After(2 * time.Minute) // a slow handler
			_, _ = w.Write(make([]byte, 1<<20))
		}))
		go func() { _ = service.ServePort(server, listener, c.Node(0).Cluster, 1) }()
		defer server.Close()
		conn, err := c.Network.Host("outside").Dial(t.Context(), listener.Addr().String())
		require.NoError(t, err)
		defer conn.Close()
		_, err = io.WriteString(conn, "GET / HTTP/1.1\r\nHost: api\r\n\r\n")
		require.NoError(t, err)
		open := &inspect.Of(c.Node(0).Cluster).Gateways.Connections
		for range 4 { // a slow reader
			_, err = io.CopyN(io.Discard, conn, 64<<10)
			require.NoError(t, err)
			testkit.Advance(50 * time.Second)
		}
		assert.EqualValues(t, 1, open.Load())
		testkit.Advance(20 * time.Second)
		assert.Zero(t, open.Load())
	})
}
