package gateway_test

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/gateway"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/gateway/internal/gen/doorpb"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

func TestWithRoute(t *testing.T) {
	store := memory.New()
	kinds := []cluster.Kind{doorpb.NewDoorKind(func() doorpb.DoorGrain { return door{} }, state.Durable(store, state.Type[knocks]{}))}
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		node := c.Node(0).Cluster
		list := gateway.WithRoute("GET /doors", func(r *http.Request) (int, error) {
			page, err := state.List(r.Context(), store, doorpb.DoorGrainKind, state.Type[knocks]{}, state.Paging{After: r.FormValue("after")})
			return len(page.Items), err
		})
		handler, err := gateway.NewHandler(node, kinds, gateway.Limits{MaxRequestBytes: 100}, list,
			gateway.WithAuthenticator(byToken), gateway.WithAuthorizer(onlyOwner), gateway.WithOrigins("https://shop.example"),
			gateway.WithRoute("POST /{id}/", func(r *http.Request) (*text, error) {
				switch body, _ := io.ReadAll(r.Body); string(body) {
				case "panic":
					panic("secret")
				case "missing":
					return nil, status.Error(codes.NotFound, "no such door")
				}
				return doorpb.NewDoorGrainClient(node, r.PathValue("id")).Knock(r.Context(), nil)
			}))
		require.NoError(t, err)
		want := func(code int, text, request, body string, header ...string) {
			t.Helper()
			method, path, _ := strings.Cut(request, " ")
			r, w := httptest.NewRequestWithContext(t.Context(), method, path, strings.NewReader(body)), httptest.NewRecorder()
			for pair := range slices.Chunk(header, 2) {
				r.Header.Set(pair[0], pair[1])
			}
			handler.ServeHTTP(w, r)
			assert.Equal(t, code, w.Code, request)
			assert.Contains(t, w.Body.String(), text, request)
			assert.NotContains(t, w.Body.String(), "secret", request)
		}
		want(200, `"ada:1"`, "POST /1/", "", "Authorization", "ada")
		want(200, "1\n", "GET /doors", "", "Origin", "https://shop.example")
		want(403, "origin", "GET /doors", "", "Origin", "https://other.example")
		want(401, "unknown token", "GET /doors", "", "Authorization", "wrong")
		want(400, "invalid_argument", "GET /doors?after=x", "")
		want(404, `{"code":"not_found","message":"no such door"}`, "POST /1/", "missing")
		want(500, "the route failed", "POST /1/", "panic")
		want(429, "exceeds the limit", "POST /1/", strings.Repeat("x", 200))
		want(403, "not yours", "POST /door.Door/Knock", `""`, "Content-Type", "application/json", "Grain-Identity", "1")
		store.Down(errors.New("secret host"))
		want(503, "unavailable", "GET /doors", "")
		want(503, "unavailable", "POST /2/", "")
		store.Up()

		_, err = gateway.NewHandler(node, kinds, gateway.Limits{}, list, list)
		assert.ErrorContains(t, err, "conflicts")
		_, err = gateway.NewHandler(node, kinds, gateway.Limits{}, gateway.WithRoute[int]("/", nil))
		assert.ErrorContains(t, err, "nil function")
	}, testkit.WithKinds(kinds...))
}

// serve sends a POST request, and returns the status and the body of its response.
func serve(t *testing.T, handler http.Handler, path, body string, header ...string) string {
	t.Helper()
	r, w := httptest.NewRequestWithContext(t.Context(), http.MethodPost, path, strings.NewReader(body)), httptest.NewRecorder()
	for pair := range slices.Chunk(header, 2) {
		r.Header.Set(pair[0], pair[1])
	}
	handler.ServeHTTP(w, r)
	return fmt.Sprint(w.Code, " ", strings.TrimSpace(w.Body.String()))
}

// knockRoute is a route that passes its request's key on, unless the body is "forget" or "own".
func knockRoute(node *cluster.Cluster) gateway.Option {
	return gateway.WithRoute("POST /knock", func(r *http.Request) (*text, error) {
		door := doorpb.NewDoorGrainClient(node, "1")
		switch body, _ := io.ReadAll(r.Body); string(body) {
		case "forget":
			return door.Knock(r.Context(), nil)
		case "own":
			return door.Knock(r.Context(), nil, cluster.WithIdempotencyKey(r.Header.Get("Idempotency-Key")+"/1"))
		}
		return door.Knock(r.Context(), nil, cluster.WithIdempotencyKey(r.Header.Get("Idempotency-Key")))
	})
}

func TestWithRoute_DoesNotIgnoreAKey(t *testing.T) {
	kinds := []cluster.Kind{doorpb.NewDoorKind(func() doorpb.DoorGrain { return door{} }, state.Durable(memory.New(), state.Type[knocks]{}))}
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		node := c.Node(0).Cluster
		handler, err := gateway.NewHandler(node, kinds, gateway.Limits{}, gateway.WithAuthenticator(byToken), knockRoute(node))
		require.NoError(t, err)
		const key, user = "Idempotency-Key", "Authorization"
		assert.Regexp(t, "^501 .*call .* with cluster.WithIdempotencyKey", serve(t, handler, "/knock", "forget", user, "ada", key, "k"))
		assert.Equal(t, `200 "ada:1"`, serve(t, handler, "/knock", "", user, "ada", key, "k"))
		assert.Equal(t, `200 "ada:1"`, serve(t, handler, "/knock", "", user, "ada", key, "k"))
		assert.Equal(t, `200 "bob:2"`, serve(t, handler, "/knock", "", user, "bob", key, "k"))
		assert.Regexp(t, "^400 .*key is empty", serve(t, handler, "/knock", "", user, "ada"))
		assert.Equal(t, `200 "ada:3"`, serve(t, handler, "/knock", "forget", user, "ada"))
	}, testkit.WithKinds(kinds...))
}

func TestWithRequiredKeys(t *testing.T) {
	kinds := []cluster.Kind{doorpb.NewDoorKind(func() doorpb.DoorGrain { return door{} }, state.Durable(memory.New(), state.Type[knocks]{}))}
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		node := c.Node(0).Cluster
		handler, err := gateway.NewHandler(node, kinds, gateway.Limits{}, gateway.WithRequiredKeys(), knockRoute(node),
			gateway.WithRoute("POST /search", func(*http.Request) (int, error) { return 0, nil }))
		require.NoError(t, err)
		call := []string{"Content-Type", "application/json", "Grain-Identity", "1"}
		assert.Regexp(t, "^400 .*needs an idempotency key", serve(t, handler, "/door.Door/Knock", `""`, call...))
		for _, body := range []string{"", "forget", "own"} {
			assert.Regexp(t, "^400 .*needs an idempotency key", serve(t, handler, "/knock", body))
		}
		assert.Equal(t, `200 ":1"`, serve(t, handler, "/door.Door/Knock", `""`, append(call, "Idempotency-Key", "k")...))
		assert.Equal(t, `200 ":2"`, serve(t, handler, "/knock", "", "Idempotency-Key", "other"))
		assert.Equal(t, "200 0", serve(t, handler, "/search", ""))
		assert.Regexp(t, `^200 {"result"`, serve(t, handler, "/door.Door/Peek", `""`, call...))
	}, testkit.WithKinds(kinds...))
}

func TestHandler_BeforeTheNodeHasJoined(t *testing.T) {
	testkit.Run(t, 0, func(t *testing.T, c *testkit.Cluster) {
		node := c.New().Cluster
		handler, err := gateway.NewHandler(node, []cluster.Kind{doorpb.NewDoorKind(nil)}, gateway.Limits{}, knockRoute(node))
		require.NoError(t, err)
		for _, path := range []string{"/door.Door/Knock", "/knock"} {
			assert.Regexp(t, "^503 .*starting or shutting down; retry", serve(t, handler, path, `""`, "Content-Type", "application/json", "Grain-Identity", "1"))
		}
	})
}
