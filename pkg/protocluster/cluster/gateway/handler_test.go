package gateway_test

import (
	"bufio"
	"context"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"connectrpc.com/connect/v2"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/gateway"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/gateway/internal/gen/counterpb"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

const base = "http://gateway.example/counter.Counter/"

// web calls a handler over the simulated network.
type web struct {
	*http.Client

	t *testing.T
}

// serveHTTP runs f against a handler on a client of two members.
func serveHTTP(t *testing.T, limits gateway.Limits, f func(t *testing.T, c *testkit.Cluster, w web), opts ...gateway.Option) {
	t.Helper()
	testkit.Run(t, 2, func(t *testing.T, c *testkit.Cluster) {
		handler, err := gateway.NewHandler(c.AddClient().Cluster, []cluster.Kind{counters()}, limits,
			append(opts, gateway.WithHosts("gateway.example"))...)
		require.NoError(t, err)
		listener, err := c.Network.Host("gateway").Listen(t.Context(), ":0")
		require.NoError(t, err)
		server := limits.HTTPServer(handler)
		go func() { _ = server.Serve(listener) }()
		defer testkit.Advance(time.Second) // net/http lingers before it closes a connection
		defer func() { require.NoError(t, server.Close()) }()
		f(t, c, web{&http.Client{Transport: &http.Transport{DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return c.Network.Host("outside").Dial(ctx, listener.Addr().String())
		}}}, t})
	}, testkit.WithKinds(counters()))
}

// do sends a request such as "POST Add {}" to counter 1. Headers are given as "Key: value".
func (w web) do(line string, headers ...string) (*http.Response, *bufio.Reader) {
	w.t.Helper()
	parts := strings.SplitN(line+" ", " ", 3)
	r, err := http.NewRequestWithContext(w.t.Context(), parts[0], base+parts[1], strings.NewReader(strings.TrimSpace(parts[2])))
	require.NoError(w.t, err)
	for _, header := range append([]string{"Content-Type: application/json", "Grain-Identity: 1"}, headers...) {
		key, value, _ := strings.Cut(header, ": ")
		r.Header.Set(key, value)
	}
	response, err := w.Do(r)
	require.NoError(w.t, err)
	w.t.Cleanup(func() { _ = response.Body.Close() })
	return response, bufio.NewReader(response.Body)
}

// expect checks that the next line of body contains want.
func (w web) expect(body *bufio.Reader, want string) {
	w.t.Helper()
	line, _ := body.ReadString('\n')
	assert.Contains(w.t, line, want)
}

func TestNewHandler(t *testing.T) {
	serveHTTP(t, gateway.Limits{MaxRequestBytes: 100}, func(t *testing.T, _ *testkit.Cluster, w web) {
		for _, row := range []struct {
			request, header string
			status          int
			rejected        bool
			want            string
		}{
			{"POST Add \ufeff{\"count\":2}", "Content-Type: application/json; charset=UTF-8", 200, false, `{"total":"2","note":""}` + "\n"},
			{"POST Add \xff\xfe{\x00}\x00", "A: b", 200, false, `"total":"2"`}, // UTF-16
			{`POST Add {"note":"header"}`, "Tenant: acme", 200, false, `"acme|"`},
			{`POST Add {"note":"deadline"}`, "Connect-Timeout-Ms: 7000", 200, false, `"7s"`},
			{`POST Add {"note":"hang"}`, "A: b", 504, false, "deadline_exceeded"},
			{`POST Add {"note":"hang"}`, "A: b", 504, false, "set a deadline (over HTTP, with the header Connect-Timeout-Ms)"},
			{`POST Add {"note":"hang"}`, "Connect-Timeout-Ms: 200", 504, false, "the call may have taken effect (error ID"},
			{`POST Add {"note":"hang"}`, "Connect-Timeout-Ms: 200", 504, false, "deadline_exceeded"},
			{`POST Add {"note":"status"}`, "A: b", 429, false, `{"code":"resource_exhausted","message":"counter is full"}`},
			{"POST Add", "Grain-Identity: broken", 400, true, "(error ID "},
			{"POST Add", "Grain-Identity: ", 400, true, "-H 'grain-identity: 42'"},
			{"POST Add", "Grain-Identity-Bin: !", 400, true, "base64"},
			{"POST Add", "Idempotency-Key: ", 400, true, "idempotency-key must have one nonempty"},
			{"POST Add {}", "Content-Type: application/x-www-form-urlencoded", 415, true, "-H 'Content-Type: application/json'"},
			{`POST Add {"cuont":1}`, "A: b", 400, true, `unknown field \"cuont\"; send a JSON object with these fields: count, note`},
			{"POST Add {count:1}", "A: b", 400, true, "syntax error (line 1:2)"},
			{"POST Add " + strings.Repeat("x", 200), "A: b", 429, true, "limit of 100 bytes\"}\n"},
			{"POST add", "A: b", 404, true, "use one of /counter.Counter/Add, "},
			{"GET Add", "A: b", 405, true, "use POST"},
			{"GET Total {}", "A: b", 400, true, "--data-urlencode"},
			{"GET Total?_=1712", "A: b", 200, false, `"total":"2"`},
			{`POST Add {"count":1}`, "Origin: https://other.example", 403, true, "list it in gateway.WithOrigins"},
			{"GET Total", "Sec-Fetch-Site: same-site", 403, true, "permission_denied"},
			{"OPTIONS Add", "Origin: https://shop.example", 204, false, ""},
			{"GET Total", "Origin: https://shop.example", 200, false, `"total":"2"`},
			{"GET Total?encoding=json&message=%7B%7D", "Origin: http://gateway.example", 200, false, `"total":"2"`},
			{"POST Watch", "Grain-Identity: ", 200, false, `"metadata":{"Grain-Outcome":["not-executed"]}`},
		} {
			response, body := w.do(row.request, row.header)
			assert.Equal(t, row.status, response.StatusCode, "%+v", row)
			assert.Equal(t, row.rejected, response.Header.Get("Grain-Outcome") == "not-executed", "%+v", row)
			w.expect(body, row.want)
		}
	}, gateway.WithHeaders("Tenant"), gateway.WithOrigins("https://Shop.example:443/"))
}

func TestWithOrigins(t *testing.T) {
	node := cluster.New(actor.NewSystem(), nil)
	handler, err := gateway.NewHandler(node, []cluster.Kind{counters()}, gateway.Limits{}, gateway.WithHosts("*"))
	require.NoError(t, err)
	loopback := context.WithValue(t.Context(), http.LocalAddrContextKey, &net.TCPAddr{IP: net.IPv6loopback})
	for origin, want := range map[string]int{"http://localhost:80": 200, "https://proxied.example": 200, "http://rebound.example": 403} {
		r, w := httptest.NewRequestWithContext(loopback, http.MethodGet, origin+"/grain.js", nil), httptest.NewRecorder()
		r.Header.Set("Origin", origin)
		handler.ServeHTTP(w, r)
		assert.Equal(t, want, w.Code, origin)
	}
	for _, origin := range []string{"*", "null", "shop.example", "https://*.example", "https://shop.example/cart"} {
		_, err := gateway.NewHandler(node, []cluster.Kind{counters()}, gateway.Limits{}, gateway.WithOrigins(origin))
		assert.ErrorContains(t, err, "use scheme://host[:port]")
	}
}

// One pair of interceptors protects both protocols, and its error details reach a Connect client.
func TestWithInterceptors(t *testing.T) {
	authorize := func(ctx context.Context, proceed func() error) error {
		if identity, _ := gateway.Identity(ctx); identity == "Zoë" {
			return proceed()
		}
		denied, _ := status.New(codes.PermissionDenied, "not yours").WithDetails(&counterpb.Count{Total: 7})
		return denied.Err()
	}
	unary := func(ctx context.Context, request any, _ *grpc.UnaryServerInfo, next grpc.UnaryHandler) (reply any, err error) {
		err = authorize(ctx, func() error { reply, err = next(ctx, request); return err })
		return reply, err
	}
	stream := func(server any, s grpc.ServerStream, _ *grpc.StreamServerInfo, next grpc.StreamHandler) error {
		return authorize(s.Context(), func() error { return next(server, s) })
	}
	opts := []gateway.Option{gateway.WithInterceptors(unary, nil), gateway.WithInterceptors(nil, stream)}
	serveHTTP(t, gateway.Limits{}, func(t *testing.T, c *testkit.Cluster, w web) {
		server := grpc.NewServer()
		require.NoError(t, gateway.Register(server, c.Node(0).Cluster, []cluster.Kind{counters()}, opts...))
		_, err := counterpb.NewCounterClient(dial(t, c, server)).Add(call(t, "1"), &counterpb.AddRequest{Count: 1})
		assert.Equal(t, codes.PermissionDenied, status.Code(err))

		client, request := newConnectClient(w, base), &counterpb.AddRequest{Count: 3}
		err = client.add(t.Context(), request)
		var denied *connect.Error
		require.ErrorAs(t, err, &denied)
		require.Len(t, denied.Details(), 1)
		assert.Equal(t, "counter.Count", denied.Details()[0].Type)
		_, body := w.do("POST Watch")
		w.expect(body, `{"error":{"code":"permission_denied","message":"not yours"`)

		ctx, _ := withHeaders(t.Context(), "Grain-Identity-Bin", connect.EncodeBinaryHeader([]byte("Zoë")))
		require.NoError(t, client.add(ctx, request))
		ctx, _ = withHeaders(t.Context(), "Grain-Identity", "Zoë")
		counts, err := client.watch(ctx)
		require.NoError(t, err)
		var count counterpb.Count
		require.NoError(t, counts.Receive(&count))
		assert.Equal(t, int64(3), count.GetTotal())
	}, opts...)
}

func TestNewHandler_StreamsAndLimits(t *testing.T) {
	serveHTTP(t, gateway.Limits{MaxCalls: 2, RequestTimeout: time.Second}, func(t *testing.T, c *testkit.Cluster, w web) {
		_, plain := w.do("POST Watch")
		_, resumed := w.do("POST Watch", "Grain-Resume: true")
		response, body := w.do("GET Total")
		assert.Equal(t, "not-executed", response.Header.Get("Grain-Outcome"))
		w.expect(body, "more than 2 concurrent calls")
		for _, stream := range []*bufio.Reader{plain, resumed} {
			w.expect(stream, `{"result":{"total":"0","note":""}}`)
			w.expect(stream, "\n") // a heartbeat, long after RequestTimeout
		}
		c.Crash(c.NodeOf(c.Node(0), cluster.Identity{Kind: "counter.Counter", Identity: "1"}))
		rest, _ := io.ReadAll(plain)
		assert.Contains(t, string(rest), `{"error":{"code":"unavailable"`)
		testkit.Advance(time.Minute)
		w.do(`POST Add {"count":4,"note":"close"}`)
		rest, _ = io.ReadAll(resumed)
		assert.Equal(t, []string{`{"result":{"total":"0","note":""}}`, `{"result":{"total":"4","note":"close"}}`, "{}"}, strings.Fields(string(rest)))

		stalled, writer := io.Pipe()
		defer func() { _ = writer.Close() }()
		response, err := w.Post(base+"Add", "application/json", stalled)
		require.NoError(t, err)
		w.expect(bufio.NewReader(response.Body), "did not arrive within 1s")
		require.NoError(t, response.Body.Close())
	})
}

func TestWithHosts(t *testing.T) {
	node := cluster.New(actor.NewSystem(), nil)
	route := gateway.WithRoute("GET /route", func(*http.Request) (int, error) { return 0, nil })
	for _, row := range []struct {
		hosts []string
		url   string
		want  int
	}{
		{nil, "http://localhost:8080", 200},
		{nil, "http://10.0.0.7", 200},
		{nil, "https://shop.example", 200},
		{nil, "http://other.example", 403},
		{[]string{"shop.example"}, "http://Shop.example:8080", 200},
		{[]string{"shop.example"}, "https://other.example", 403},
		{[]string{"*"}, "http://other.example", 200},
	} {
		handler, err := gateway.NewHandler(node, []cluster.Kind{counters()}, gateway.Limits{}, gateway.WithHosts(row.hosts...), route)
		require.NoError(t, err)
		for _, local := range []net.IP{net.IPv6loopback, net.IPv4(10, 0, 0, 7)} {
			ctx := context.WithValue(t.Context(), http.LocalAddrContextKey, &net.TCPAddr{IP: local})
			for _, path := range []string{"/grain.js", "/route"} {
				w := httptest.NewRecorder()
				handler.ServeHTTP(w, httptest.NewRequestWithContext(ctx, http.MethodGet, row.url+path, nil))
				assert.Equal(t, row.want, w.Code, "%+v %s", row, path)
				assert.Equal(t, row.want == 403, strings.Contains(w.Body.String(), "add it to gateway.WithHosts"), "%+v %s", row, path)
			}
		}
	}
	_, err := gateway.NewHandler(node, []cluster.Kind{counters()}, gateway.Limits{}, gateway.WithHosts("shop.example:80"))
	assert.ErrorContains(t, err, "use names without a scheme, port or wildcard")
}
