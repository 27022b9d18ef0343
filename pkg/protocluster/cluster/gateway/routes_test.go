package gateway_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/gateway"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/gateway/internal/gen/counterpb"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/gateway/internal/gen/doorpb"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/pubsub"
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
		want(200, `"ada:1"`, "POST /ada/", "", "Authorization", "ada")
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
		want(503, "unavailable", "POST /bob/", "", "Authorization", "bob")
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

// callingRoute is a route that calls the door or the bell in its path, in the way that its body says.
func callingRoute(node *cluster.Cluster) gateway.Option {
	return gateway.WithRoute("POST /call/{id}", func(r *http.Request) (_ any, err error) {
		ctx, door := r.Context(), doorpb.NewDoorGrainClient(node, r.PathValue("id"))
		bell := cluster.Identity{Kind: "bell", Identity: r.PathValue("id")}
		switch body, _ := io.ReadAll(r.Body); string(body) {
		case "typed":
			_, err = door.Knock(ctx, nil)
		case "internal":
			_, err = door.Unlock(ctx, nil)
		case "stream":
			for _, err = range door.Peek(ctx, nil) { //nolint:revive // only the last error matters
			}
		case "request":
			_, err = cluster.Request[any](ctx, node, bell, new(text))
		case "idempotent":
			_, err = cluster.Request[any](ctx, node, bell, new(text), cluster.Idempotent())
		case "send":
			err = cluster.Send(ctx, node, bell, new(text))
		case "publish":
			err = pubsub.Publish(ctx, node, "news", new(text))
		}
		return "done", err
	})
}

// withCallingRoute runs f against a handler with a callingRoute. Its argument rings counts the messages that bells have received.
func withCallingRoute(t *testing.T, authorize func(*cluster.Cluster) gateway.Option, f func(t *testing.T, h http.Handler, rings func() int64)) {
	t.Helper()
	var rings atomic.Int64
	bell := cluster.NewKind("bell", actor.PropsFromFunc(func(ctx actor.Context) {
		if m, ok := ctx.Message().(*text); ok {
			rings.Add(1)
			ctx.Respond(m)
		}
	}))
	kinds := []cluster.Kind{bell, pubsub.Kind(),
		doorpb.NewDoorKind(func() doorpb.DoorGrain { return door{} }, state.Durable(memory.New(), state.Type[knocks]{}))}
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		node := c.Node(0).Cluster
		handler, err := gateway.NewHandler(node, kinds, gateway.Limits{}, gateway.WithAuthenticator(byToken), authorize(node), callingRoute(node))
		require.NoError(t, err)
		f(t, handler, func() int64 {
			synctest.Wait()
			return rings.Load()
		})
	}, testkit.WithKinds(kinds...))
}

func TestWithRoute_CallsPassTheAuthorizer(t *testing.T) {
	onlyOwners := func(node *cluster.Cluster) gateway.Option {
		return gateway.WithAuthorizer(func(ctx context.Context, id cluster.Identity, _ string) error {
			if _, err := doorpb.NewDoorGrainClient(node, "directory").Knock(ctx, nil); err != nil { // its own calls are not checked
				return err
			}
			if id.Identity != cluster.PrincipalOf(ctx) {
				return errors.New("not yours")
			}
			return nil
		})
	}
	withCallingRoute(t, onlyOwners, func(t *testing.T, h http.Handler, rings func() int64) {
		for _, how := range []string{"typed", "internal", "stream", "request", "idempotent", "send"} {
			for _, user := range []string{"bob", ""} {
				assert.Regexp(t, `^403 .*"not yours"`, serve(t, h, "/call/ada", how, "Authorization", user), how)
			}
			assert.Equal(t, `200 "done"`, serve(t, h, "/call/ada", how, "Authorization", "ada"), how)
		}
		assert.EqualValues(t, 3, rings())
		assert.Equal(t, `200 "done"`, serve(t, h, "/call/ada", "publish"))
	})
}

func TestWithRoute_UntypedCallsDoNotIgnoreAKey(t *testing.T) {
	withCallingRoute(t, func(*cluster.Cluster) gateway.Option { return nil }, func(t *testing.T, h http.Handler, rings func() int64) {
		for _, how := range []string{"request", "send"} {
			assert.Regexp(t, "^501 .*does not support Idempotency-Key", serve(t, h, "/call/1", how, "Idempotency-Key", "k"), how)
		}
		assert.Zero(t, rings())
		for _, how := range []string{"idempotent", "publish"} {
			assert.Equal(t, `200 "done"`, serve(t, h, "/call/1", how, "Idempotency-Key", "k"), how)
		}
	})
}

func TestWithRoute_AuthorizerLearnsTheMethodOfAnUntypedCall(t *testing.T) {
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		node := c.Node(0).Cluster
		noAdding := func(_ context.Context, id cluster.Identity, method string) error {
			if counterpb.CounterGrainAddMethod.Matches(id, method) {
				return errors.New("no adding")
			}
			return nil
		}
		handler, err := gateway.NewHandler(node, []cluster.Kind{counters()}, gateway.Limits{}, gateway.WithAuthorizer(noAdding),
			gateway.WithRoute("POST /add", func(r *http.Request) (any, error) {
				return cluster.Request[any](r.Context(), node, counterpb.CounterGrainID("1"), &counterpb.AddRequest{})
			}))
		require.NoError(t, err)
		assert.Regexp(t, "^403 .*no adding", serve(t, handler, "/add", ""))
	}, testkit.WithKinds(counters()))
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
