package gateway_test

import (
	"context"
	"encoding/binary"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/test"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/gateway"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/gateway/internal/gen/counterpb"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/disthash"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
)

// loseNetwork makes conn discard every packet that arrives, so that it acknowledges nothing.
func loseNetwork(t *testing.T, conn *net.TCPConn) {
	t.Helper()
	raw, err := conn.SyscallConn()
	require.NoError(t, err)
	discard := &unix.SockFprog{Len: 1, Filter: &unix.SockFilter{Code: unix.BPF_RET | unix.BPF_K}}
	require.NoError(t, raw.Control(func(fd uintptr) {
		err = unix.SetsockoptSockFprog(int(fd), unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, discard)
	}))
	require.NoError(t, err)
}

// serveOnLoopback returns a node, and the address of its gateway, whose timeouts are a second.
func serveOnLoopback(t *testing.T, protocols *http.Protocols) (node *cluster.Cluster, address string) {
	t.Helper()
	node = cluster.New(actor.NewSystem(), cluster.Configure("sockets", test.NewTestProvider(test.NewInMemAgent()), disthash.New(),
		remote.Configure("127.0.0.1", 0), cluster.WithKinds(counters())))
	require.NoError(t, node.Join(t.Context()))
	t.Cleanup(func() { _ = node.Close() })

	limits := gateway.Limits{WriteTimeout: time.Second}
	handler, err := gateway.NewHandler(node, []cluster.Kind{counters()}, limits)
	require.NoError(t, err)
	probes := net.KeepAliveConfig{Enable: true, Idle: time.Second, Interval: time.Second, Count: 100} // too many to end the stream
	listener, err := (&net.ListenConfig{KeepAliveConfig: probes}).Listen(t.Context(), "tcp", "127.0.0.1:0")
	require.NoError(t, err)
	server := limits.HTTPServer(handler)
	server.Protocols = protocols
	go func() { _ = server.Serve(listener) }()
	t.Cleanup(func() { _ = server.Close() })
	return node, listener.Addr().String()
}

func TestStream_EndsWhenItsSocketVanishes_Slow(t *testing.T) {
	for _, name := range []string{"silent in HTTP/1", "busy in HTTP/1", "silent in HTTP/2", "busy in HTTP/2"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			protocols := new(http.Protocols)
			protocols.SetUnencryptedHTTP2(strings.HasSuffix(name, "2"))
			protocols.SetHTTP1(!protocols.UnencryptedHTTP2())
			node, address := serveOnLoopback(t, protocols)

			conn, err := (&net.Dialer{KeepAlive: -1}).DialContext(t.Context(), "tcp", address)
			require.NoError(t, err)
			defer conn.Close()
			phone := &http.Transport{Protocols: protocols, DialContext: func(context.Context, string, string) (net.Conn, error) { return conn, nil }}
			body := strings.NewReader(string(binary.BigEndian.AppendUint32([]byte{0}, 2)) + "{}")
			path := counterpb.Counter_Watch_FullMethodName
			request, err := http.NewRequestWithContext(t.Context(), http.MethodPost, "http://"+address+path, body)
			require.NoError(t, err)
			request.Header = http.Header{"Content-Type": {"application/connect+json"}, "Grain-Identity": {"1"}}
			response, err := phone.RoundTrip(request)
			require.NoError(t, err)
			go func() {
				defer response.Body.Close()
				_, _ = io.Copy(io.Discard, response.Body)
			}()

			ended := func() bool { return inspect.Of(node).Gateways.Streams.Load() == 0 }
			require.Never(t, ended, 2500*time.Millisecond, 100*time.Millisecond, "a caller that is only silent must keep its stream")
			loseNetwork(t, conn.(*net.TCPConn))
			if strings.HasPrefix(name, "busy") {
				_, err := counterpb.NewCounterGrainClient(node, "1").Add(t.Context(), &counterpb.AddRequest{Count: 1})
				require.NoError(t, err)
			}
			require.Eventually(t, ended, 30*time.Second, 50*time.Millisecond)
		})
	}
}
