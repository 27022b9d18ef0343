package service_test

import (
	"bufio"
	"context"
	"io"
	"net"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	healthpb "google.golang.org/grpc/health/grpc_health_v1"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/gateway"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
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
			_, err := io.WriteString(conn, "GET "+path+" HTTP/1.1\r\nHost: localhost\r\n\r\n")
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

// callRoute serves route on -api, and sends it a request with the given header. The returned function shuts the port down.
func callRoute(t *testing.T, c *testkit.Cluster, kinds []cluster.Kind, header string, route http.HandlerFunc) (net.Conn, func()) {
	t.Helper()
	listener, err := c.Network.Host("api").Listen(t.Context(), ":0")
	require.NoError(t, err)
	leaving, leave := context.WithCancel(t.Context())
	t.Cleanup(leave)
	stop, err := service.ServeAPI(leaving, listener, c.Node(0).Cluster, kinds, route, "-gateway-write-timeout", "6s")
	require.NoError(t, err)
	conn, err := c.Network.Host("outside").Dial(t.Context(), listener.Addr().String())
	require.NoError(t, err)
	t.Cleanup(func() { _ = conn.Close() })
	_, err = io.WriteString(conn, "GET / HTTP/1.1\r\nHost: localhost\r\n"+header+"\r\n\r\n")
	require.NoError(t, err)
	return conn, func() {
		leave()
		stop()
	}
}

func TestAPI_ClosesOnlyAConnectionThatIsNotRead(t *testing.T) {
	typed := []cluster.Kind{{Name: "health", Service: healthpb.File_grpc_health_v1_health_proto.Services().ByName("Health")}}
	for _, kinds := range [][]cluster.Kind{typed, nil} {
		testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
			conn, shutDown := callRoute(t, c, kinds, "Accept: */*", func(w http.ResponseWriter, _ *http.Request) {
				_ = http.NewResponseController(w).Flush()
				<-time.After(12 * time.Second) // a slow handler
				_, _ = w.Write(make([]byte, 1<<20))
			})
			defer shutDown()
			open := &inspect.Of(c.Node(0).Cluster).Gateways.Connections
			for range 4 { // a slow reader
				_, err := io.CopyN(io.Discard, conn, 64<<10)
				require.NoError(t, err)
				testkit.Advance(5 * time.Second)
			}
			assert.EqualValues(t, 1, open.Load())
			testkit.Advance(2 * time.Second)
			assert.Zero(t, open.Load())
		})
	}
}

func TestAPI_ShutdownCancelsAndAwaitsAWebSocket(t *testing.T) {
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		_, shutDown := callRoute(t, c, nil, "Upgrade: websocket", func(w http.ResponseWriter, r *http.Request) {
			if conn, _, err := w.(http.Hijacker).Hijack(); assert.NoError(t, err) {
				defer conn.Close()
				<-r.Context().Done()
				<-time.After(time.Second) // the closing handshake
			}
		})
		testkit.Advance(time.Second)
		began := time.Now()
		shutDown()
		assert.Equal(t, time.Second, time.Since(began))
	})
}
