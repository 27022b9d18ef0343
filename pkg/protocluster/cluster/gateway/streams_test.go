package gateway_test

import (
	"context"
	"encoding/binary"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/gateway"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/gateway/internal/gen/counterpb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// A stage is a member with a gateway for one protocol.
type stage struct {
	node *cluster.Cluster
	log  *logBuffer
	// watch opens a stream that nobody reads, and reports whether it was admitted.
	watch func() bool
	add   func() bool
	// fetch makes a call with a reply of 5 MiB, and doesn't read it. It is nil for gRPC.
	fetch func()
}

func (s *stage) counts() *inspect.Gateways { return &inspect.Of(s.node).Gateways }

func inEveryProtocol(t *testing.T, limits gateway.Limits, f func(t *testing.T, s *stage)) {
	t.Helper()
	inProtocols(t, []string{"gRPC", "lines", "lines in HTTP/2", "Connect", "Connect in HTTP/2"}, limits, f)
}

func inProtocols(t *testing.T, protocols []string, limits gateway.Limits, f func(t *testing.T, s *stage)) {
	t.Helper()
	for _, protocol := range protocols {
		t.Run(protocol, func(t *testing.T) {
			s := &stage{log: new(logBuffer)}
			testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
				if s.node = c.Node(0).Cluster; protocol == "gRPC" {
					s.serveGRPC(t, c, limits)
				} else {
					defer s.serveHTTP(t, c, limits, protocol)()
				}
				f(t, s)
			}, testkit.WithKinds(counters()), testkit.WithSharedMessages(), testkit.WithClusterLogger(slog.New(slog.NewTextHandler(s.log, nil))))
		})
	}
}

func (s *stage) serveGRPC(t *testing.T, c *testkit.Cluster, limits gateway.Limits) {
	t.Helper()
	server := grpc.NewServer(limits.ServerOptions()...)
	require.NoError(t, gateway.Register(server, s.node, []cluster.Kind{counters()}))
	conn := dial(t, c, server)
	client, ctx := counterpb.NewCounterClient(conn), metadata.AppendToOutgoingContext(t.Context(), "grain-identity", "1")
	s.watch = func() bool {
		stream, err := client.Watch(ctx, &counterpb.WatchRequest{})
		require.NoError(t, err)
		_, err = stream.Recv()
		testkit.Advance(0) // a rejected stream frees its place after it has answered
		return status.Code(err) != codes.Unavailable
	}
	s.add = func() bool {
		_, err := client.Add(ctx, &counterpb.AddRequest{})
		return err == nil
	}
}

func (s *stage) serveHTTP(t *testing.T, c *testkit.Cluster, limits gateway.Limits, protocol string) (stop func()) {
	t.Helper()
	handler, err := gateway.NewHandler(s.node, []cluster.Kind{counters()}, limits, gateway.WithHosts("gateway.example"))
	require.NoError(t, err)
	listener, err := c.Network.Host("gateway").Listen(t.Context(), ":0")
	require.NoError(t, err)
	server := limits.HTTPServer(handler)
	server.Protocols = new(http.Protocols)
	server.Protocols.SetUnencryptedHTTP2(strings.Contains(protocol, "HTTP/2"))
	server.Protocols.SetHTTP1(!server.Protocols.UnencryptedHTTP2())
	go func() { _ = server.Serve(listener) }()
	w := web{&http.Client{Transport: &http.Transport{Protocols: server.Protocols,
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return c.Network.Host("outside").Dial(ctx, listener.Addr().String())
		}}}, t}
	s.watch = func() bool {
		request, contentType := "{}", "application/json"
		if strings.HasPrefix(protocol, "Connect") {
			request, contentType = string(binary.BigEndian.AppendUint32([]byte{0}, 2))+"{}", "application/connect+json"
		}
		response, _ := w.do("POST Watch "+request, "Content-Type: "+contentType)
		refused := response.Header.Get("Retry-After") == "1"
		assert.Equal(t, refused && contentType == "application/json", response.StatusCode == http.StatusServiceUnavailable)
		assert.Equal(t, refused, response.Header.Get("Grain-Reconnect-Within-Ms") == "")
		return !refused
	}
	s.add = func() bool {
		response, _ := w.do("POST Add {}")
		return response.StatusCode == http.StatusOK
	}
	s.fetch = func() { w.do(`POST Add {"note":"long reply"}`, "Accept-Encoding: identity") }
	return func() {
		require.NoError(t, server.Close())
		testkit.Advance(time.Second) // net/http lingers before it closes a connection
	}
}

func TestLimits_StreamsHaveTheirOwnPlaces(t *testing.T) {
	inEveryProtocol(t, gateway.Limits{MaxCalls: 1, MaxStreams: 2}, func(t *testing.T, s *stage) {
		assert.Equal(t, []bool{true, true, false, false, true}, []bool{s.watch(), s.watch(), s.watch(), s.watch(), s.add()})
		assert.EqualValues(t, 2, s.counts().Streams.Load())
		assert.EqualValues(t, 2, s.counts().Refused(inspect.StreamLimit))
		assert.Equal(t, 1, strings.Count(s.log.String(), "raise Limits.MaxStreams"))
	})
}

func TestLimits_MaxCallsAloneIncludesStreams(t *testing.T) {
	inEveryProtocol(t, gateway.Limits{MaxCalls: 1}, func(t *testing.T, s *stage) {
		assert.Equal(t, []bool{true, false, false}, []bool{s.watch(), s.watch(), s.add()})
		assert.Equal(t, 1, strings.Count(s.log.String(), "raise Limits.MaxCalls"))
	})
}

func TestLimits_WriteTimeoutEndsAStreamThatIsNotRead(t *testing.T) {
	inEveryProtocol(t, gateway.Limits{MaxStreams: 1, WriteTimeout: 3 * time.Second}, func(t *testing.T, s *stage) {
		require.True(t, s.watch())
		testkit.Advance(time.Minute)
		require.False(t, s.watch(), "a quiet stream must stay open")
		for range 60 {
			_, err := counterpb.NewCounterGrainClient(s.node, "1").Add(t.Context(), &counterpb.AddRequest{Note: strings.Repeat("x", 100<<10)})
			require.NoError(t, err)
		}
		testkit.Advance(2 * time.Second)
		assert.EqualValues(t, 1, s.counts().Streams.Load())
		testkit.Advance(2 * time.Second)
		assert.EqualValues(t, 0, s.counts().Streams.Load())
		assert.True(t, s.watch())
		assert.NotContains(t, s.log.String(), "ERROR")
	})
}

func TestLimits_UnreadHTTPReplyLosesItsPlace_Slow(t *testing.T) {
	limits := gateway.Limits{MaxCalls: 1, WriteTimeout: 3 * time.Second}
	inProtocols(t, []string{"Connect", "Connect in HTTP/2"}, limits, func(t *testing.T, s *stage) {
		s.fetch()
		testkit.Advance(2 * time.Second)
		assert.False(t, s.add())
		testkit.Advance(2 * time.Second)
		assert.True(t, s.add())
	})
}

func TestLimits_WriteTimeoutSparesSlowHandlersAndReaders(t *testing.T) {
	serveHTTP(t, gateway.Limits{WriteTimeout: time.Second}, func(t *testing.T, _ *testkit.Cluster, w web) {
		_, body := w.do(`POST Add {"note":"`+strings.Repeat("x", 640<<10)+`"}`, "Accept-Encoding: identity")
		for range 10 {
			testkit.Advance(900 * time.Millisecond)
			_, err := body.Discard(64 << 10)
			require.NoError(t, err)
		}
		w.expect(body, `"}`)
		_, body = w.do(`POST Add {"note":"hang"}`)
		w.expect(body, "may have taken effect")
	})
}

func TestReadOnlyCall_TimesOutWithoutEffect(t *testing.T) {
	serveHTTP(t, gateway.Limits{}, func(_ *testing.T, c *testkit.Cluster, w web) {
		w.do("POST Total {}")
		c.Network.Shape(testkit.Link{Latency: 100 * time.Millisecond})
		_, body := w.do("POST Total {}", "Connect-Timeout-Ms: 150")
		w.expect(body, "the read-only call got no reply")
	})
}

func TestHangUp_IsNoError(t *testing.T) {
	log := new(logBuffer)
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		handler, err := gateway.NewHandler(c.Node(0).Cluster, []cluster.Kind{counters()}, gateway.Limits{},
			gateway.WithAuthenticator(func(ctx context.Context, _ http.Header) (string, error) {
				select {
				case <-ctx.Done():
				case <-time.After(2 * time.Second):
				}
				return "", &net.OpError{Op: "read", Err: errors.New("the lookup has failed")}
			}))
		require.NoError(t, err)
		for _, patience := range []time.Duration{time.Second, time.Minute} {
			for _, method := range []string{"Add", "Watch"} {
				ctx, hangUp := context.WithCancel(t.Context())
				timer := time.AfterFunc(patience, hangUp)
				r := httptest.NewRequestWithContext(ctx, http.MethodPost, base+method, strings.NewReader("{}"))
				r.Header.Set("Content-Type", "application/json")
				handler.ServeHTTP(httptest.NewRecorder(), r)
				timer.Stop()
			}
			testkit.Advance(time.Second)
			assert.Equal(t, patience == time.Minute, strings.Contains(log.String(), "level=ERROR"), log.String())
		}
	}, testkit.WithKinds(counters()), testkit.WithClusterLogger(slog.New(slog.NewTextHandler(log, nil))))
}

func TestStream_EndsWhenItsGRPCCallerVanishes(t *testing.T) {
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		s := &stage{node: c.Node(0).Cluster}
		s.serveGRPC(t, c, gateway.Limits{})
		require.True(t, s.watch())
		testkit.Advance(10 * time.Minute)
		require.EqualValues(t, 1, s.counts().Streams.Load(), "a caller that is only silent must keep its stream")

		c.Network.Isolate("outside")
		defer c.Network.HealAll()
		testkit.Advance(61 * time.Second)
		assert.Zero(t, s.counts().Streams.Load())
	}, testkit.WithKinds(counters()))
}
