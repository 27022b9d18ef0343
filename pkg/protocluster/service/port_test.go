package service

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
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

func TestPort_ReplacesIdleConnectionsAndRefusesOthers(t *testing.T) {
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		listener, err := c.Network.Host("api").Listen(t.Context(), ":0")
		require.NoError(t, err)
		server := gateway.Limits{}.HTTPServer(refuseExcess(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path == "/stream" {
				_ = http.NewResponseController(w).Flush()
				<-r.Context().Done()
			}
		})))
		server.ConnContext, server.ConnState = markExcess, trackIdle
		config := &gatewayConfig{files: &fileBudget{max: 2}}
		go func() { _ = server.Serve(config.newPort(listener, c.Node(0).Cluster, true)) }()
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
		testkit.Advance(minIdle)
		assert.Equal(t, []string{"200", "5031"}, []string{get("/stream"), get("/")})
		for range maxExcess {
			dial() // and send nothing
		}
		began := time.Now()
		assert.Equal(t, "5031", get("/"))
		assert.LessOrEqual(t, time.Since(began), excessTimeout+100*time.Millisecond)
		assert.EqualValues(t, 2, counts.Connections.Load())
		assert.EqualValues(t, 3+maxExcess, counts.Refused(inspect.ConnectionLimit))
		require.NoError(t, server.Close())
		testkit.Advance(excessTimeout)
		assert.Zero(t, counts.Connections.Load()+config.files.used.Load())
	})
}

func TestStreamLimit_FollowsTheFlagsAndTheOpenFiles(t *testing.T) {
	for _, row := range []struct {
		args  []string
		files int64
		want  uint32
	}{
		{nil, 1 << 20, 12_000},
		{nil, 16_384, 10_240},
		{nil, 1024, 576},
		{[]string{"-gateway-max-calls=2048"}, 1 << 20, 0},
		{[]string{"-gateway-max-calls=10", "-gateway-max-streams=20"}, 1 << 20, 20},
	} {
		c, err := parse(row.args, environment(nil), io.Discard)
		require.NoError(t, err)
		c.completeLimits(row.files)
		assert.Equal(t, row.want, c.gateway.files.fit(c.gateway.limits(), false).MaxStreams, "%+v", row)
	}
}
