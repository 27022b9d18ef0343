package gateway_test

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connecthttp"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/types/descriptorpb"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/gateway"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/gateway/internal/gen/counterpb"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// connectClient calls the counter with Connect's own client.
type connectClient struct{ *connect.Client }

func newConnectClient(over connecthttp.HTTPClient, url string, opts ...connecthttp.Option) connectClient {
	return connectClient{connect.NewClient(connecthttp.NewTransport(over, url, opts...))}
}

func (c connectClient) add(ctx context.Context, request *counterpb.AddRequest) error {
	return c.CallUnary(ctx, connect.Spec{Procedure: "/Add"}, request, new(counterpb.Count))
}

func (c connectClient) watch(ctx context.Context) (connect.ClientStream, error) {
	return c.CallServerStream(ctx, connect.Spec{Procedure: "/Watch", StreamType: connect.StreamTypeServer}, &counterpb.WatchRequest{})
}

// withHeaders returns a context for a Connect call with the given names and values as headers.
func withHeaders(ctx context.Context, pairs ...string) (context.Context, *connect.CallInfo) {
	ctx, info := connect.NewClientContext(ctx)
	for pair := range slices.Chunk(pairs, 2) {
		info.RequestHeader().Set(pair[0], pair[1])
	}
	return ctx, info
}

// totals reads a stream, which must end without an error.
func totals(t *testing.T, counts connect.ClientStream) (all []int64) {
	t.Helper()
	for {
		var count counterpb.Count
		if err := counts.Receive(&count); err != nil {
			require.ErrorIs(t, err, io.EOF)
			return all
		}
		all = append(all, count.GetTotal())
	}
}

func TestNewHandler_UnaryTrailers(t *testing.T) {
	trail := func(ctx context.Context, request any, _ *grpc.UnaryServerInfo, next grpc.UnaryHandler) (any, error) {
		_ = grpc.SetTrailer(ctx, metadata.Pairs("cost", "3"))
		return next(ctx, request)
	}
	serveHTTP(t, gateway.Limits{}, func(t *testing.T, _ *testkit.Cluster, w web) {
		ctx, reply := withHeaders(t.Context(), "Grain-Identity", "1")
		require.NoError(t, newConnectClient(w, base).add(ctx, &counterpb.AddRequest{}))
		assert.Equal(t, []string{"3"}, reply.ResponseTrailer().Values("Cost"))
		assert.Equal(t, []string{"3"}, reply.ResponseHeader().Values("Cost"))

		for _, header := range []string{"Grain-Identity: broken", "Grain-Identity-Bin: !", "Content-Type: text/plain"} {
			response, _ := w.do("POST Add {}", header, "Origin: https://shop.example")
			assert.Equal(t, []string{"not-executed"}, response.Header.Values("Trailer-Grain-Outcome"), header)
			assert.Equal(t, []string{"not-executed"}, response.Header.Values("Grain-Outcome"), header)
			assert.Contains(t, response.Header.Get("Access-Control-Expose-Headers"), "trailer-grain-outcome")
		}
	}, gateway.WithInterceptors(trail, nil), gateway.WithOrigins("https://shop.example"))
}

func TestNewHandler_Get(t *testing.T) {
	file := protodesc.ToFileDescriptorProto(counterpb.File_counterpb_counter_proto)
	file.Service[0].Method[0].Options = &descriptorpb.MethodOptions{IdempotencyLevel: descriptorpb.MethodOptions_NO_SIDE_EFFECTS.Enum()}
	changed, err := protodesc.NewFile(file, nil)
	require.NoError(t, err)
	kind := counters()
	kind.Service = changed.Services().Get(0) // Add, whose request has fields, accepts GET
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		handler, err := gateway.NewHandler(c.Node(0).Cluster, []cluster.Kind{kind}, gateway.Limits{})
		require.NoError(t, err)
		for _, row := range []struct {
			name, query, body string
			status            int
			want              string
		}{
			{"a body of unknown length that is empty, as in HTTP/2", "", "", 200, `"note":""`},
			{"an unknown parameter", `connect=v1&encoding=json&message={"note":"a"}&_=1712`, "", 200, `"note":"a"`},
			{"only an unknown parameter", "_=1712", "", 200, `"note":""`},
			{"a field's name next to a message", `message={"note":"a"}&note=b`, "", 200, `"note":"a"`},
			{"a field instead of a message", "count=1", "", 400, "--data-urlencode"},
			{"a body", "", "{}", 400, "--data-urlencode"},
		} {
			body := io.MultiReader(strings.NewReader(row.body))
			r, w := httptest.NewRequestWithContext(t.Context(), http.MethodGet, base+"Add?"+row.query, body), httptest.NewRecorder()
			r.Header.Set("Grain-Identity", "1")
			handler.ServeHTTP(w, r)
			assert.Equal(t, row.status, w.Code, row.name)
			assert.Contains(t, w.Body.String(), row.want, row.name)
		}
	}, testkit.WithKinds(counters()))
}

func TestNewHandler_SendHeader(t *testing.T) {
	early := func(_ any, s grpc.ServerStream, _ *grpc.StreamServerInfo, _ grpc.StreamHandler) error {
		_ = s.SendHeader(metadata.Pairs("region", "north"))
		select {
		case <-s.Context().Done():
		case <-time.After(time.Minute):
		}
		return nil
	}
	serveHTTP(t, gateway.Limits{}, func(t *testing.T, _ *testkit.Cluster, w web) {
		began := time.Now()
		r, err := http.NewRequestWithContext(t.Context(), http.MethodPost, base+"Watch", strings.NewReader("\x00\x00\x00\x00\x00"))
		require.NoError(t, err)
		r.Header.Set("Content-Type", "application/connect+proto")
		response, err := w.Do(r) // Connect's client shows the headers only after a message
		require.NoError(t, err)
		defer response.Body.Close()
		assert.Equal(t, "north", response.Header.Get("Region"))
		assert.Equal(t, "no", response.Header.Get("X-Accel-Buffering"))
		assert.Less(t, time.Since(began), time.Second)
	}, gateway.WithInterceptors(nil, early))
}

// A Connect or gRPC stream gets empty messages only if its caller asks for them.
func TestHeartbeat(t *testing.T) {
	serveHTTP(t, gateway.Limits{}, func(t *testing.T, c *testkit.Cluster, w web) {
		server := grpc.NewServer()
		require.NoError(t, gateway.Register(server, c.Node(0).Cluster, []cluster.Kind{counters()}))
		external := counterpb.NewCounterClient(dial(t, c, server))
		for asked, want := range map[string][]int64{"true": {1, 2, 0, 0, 3}, "false": {1, 2, 3}} {
			add := func(note string) {
				_, err := external.Add(call(t, asked), &counterpb.AddRequest{Count: 1, Note: note})
				require.NoError(t, err)
			}
			add("")
			overGRPC, err := external.Watch(metadata.AppendToOutgoingContext(t.Context(), "grain-identity", asked, "grain-heartbeat", asked),
				&counterpb.WatchRequest{})
			require.NoError(t, err)
			var overConnect []connect.ClientStream
			for _, format := range []string{"proto", "json"} {
				ctx, _ := withHeaders(t.Context(), "Grain-Identity", asked, "Grain-Heartbeat", asked)
				counts, err := newConnectClient(w, base, connecthttp.WithSendCodec(format)).watch(ctx)
				require.NoError(t, err)
				overConnect = append(overConnect, counts)
			}
			testkit.Advance(4 * time.Second)
			add("") // postpones the first heartbeat
			testkit.Advance(12 * time.Second)
			add("close")

			var got []int64
			count, err := overGRPC.Recv()
			for ; err == nil; count, err = overGRPC.Recv() {
				got = append(got, count.GetTotal())
			}
			require.ErrorIs(t, err, io.EOF)
			assert.Equal(t, want, got, "gRPC")
			for _, counts := range overConnect {
				assert.Equal(t, want, totals(t, counts), "Connect")
			}
		}
	})
}

// The test names the compressor instead of importing its package, which would register it.
func TestRegister_Gzip(t *testing.T) {
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		server := grpc.NewServer(gateway.Limits{MaxRequestBytes: 1000}.ServerOptions()...)
		require.NoError(t, gateway.Register(server, c.Node(0).Cluster, []cluster.Kind{counters()}))
		client := counterpb.NewCounterClient(dial(t, c, server))
		reply, err := client.Add(call(t, "1"), &counterpb.AddRequest{Count: 2}, grpc.UseCompressor("gzip"))
		require.NoError(t, err)
		assert.Equal(t, int64(2), reply.GetTotal())
		_, err = client.Add(call(t, "1"), &counterpb.AddRequest{Note: strings.Repeat("x", 2000)}, grpc.UseCompressor("gzip"))
		assert.Equal(t, codes.ResourceExhausted, status.Code(err), "the limit applies to the decompressed request")
	}, testkit.WithKinds(counters()))
}
