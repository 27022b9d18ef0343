package gateway_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"testing"

	"connectrpc.com/connect/v2"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/gateway"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/gateway/internal/gen/doorpb"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

type text = wrapperspb.StringValue

// door replies with its caller's principal and its number of calls.
type door struct{}

type knocks struct{ N int }

func (door) Knock(ctx grain.Context, _ *text) (*text, error) {
	state.Of[knocks](ctx).N++
	return wrapperspb.String(fmt.Sprint(cluster.PrincipalOf(ctx), ":", state.Of[knocks](ctx).N)), nil
}

func (door) Peek(ctx grain.Context, _ *text, stream *grain.Stream[*text]) error {
	stream.Close(stream.Send(wrapperspb.String(cluster.PrincipalOf(ctx))))
	return nil
}

func (d door) Unlock(ctx grain.Context, r *text) (*text, error) { return d.Knock(ctx, r) }
func (d door) Audit(ctx grain.Context, r *text, s *grain.Stream[*text]) error {
	return d.Peek(ctx, r, s)
}

func byToken(_ context.Context, header http.Header) (string, error) {
	switch token := header.Get("Authorization"); token {
	case "wrong":
		return "ada", errors.New("unknown token")
	case "busy":
		return "", status.Error(codes.Unavailable, "try again")
	case "slow":
		return "", context.DeadlineExceeded
	case "offline":
		return "", &net.OpError{Op: "dial", Err: errors.New("connection refused")}
	case "no store":
		return "", &cluster.ActivationError{Err: errors.New("the database is down")}
	case "no session":
		return "", &actor.ReplyError{Err: errors.New("no such session")}
	case "malformed":
		panic("index out of range")
	case "binary":
		return "\xff", nil
	default:
		return token, nil
	}
}

// A knock calls a method of a door with the given pairs of metadata. It returns the first reply, or the code.
type knock func(path string, stream bool, pairs ...string) string

// overBoth runs f over gRPC and over HTTP.
func overBoth(t *testing.T, f func(t *testing.T, call knock), opts ...gateway.Option) {
	t.Helper()
	for name, connect := range map[string]func(*testing.T, *testkit.Cluster, []cluster.Kind, []gateway.Option) knock{"gRPC": knockGRPC, "HTTP": knockHTTP} {
		t.Run(name, func(t *testing.T) {
			kind := doorpb.NewDoorKind(func() doorpb.DoorGrain { return door{} }, state.Durable(memory.New(), state.Type[knocks]{}))
			testkit.Run(t, 2, func(t *testing.T, c *testkit.Cluster) { f(t, connect(t, c, []cluster.Kind{kind}, opts)) }, testkit.WithKinds(kind))
		})
	}
}

func knockGRPC(t *testing.T, c *testkit.Cluster, kinds []cluster.Kind, opts []gateway.Option) knock {
	t.Helper()
	server := grpc.NewServer()
	require.NoError(t, gateway.Register(server, c.AddClient().Cluster, kinds, opts...))
	conn := dial(t, c, server)
	return func(path string, stream bool, pairs ...string) string {
		s, err := conn.NewStream(call(t, "1", pairs...), &grpc.StreamDesc{ServerStreams: stream}, path)
		require.NoError(t, err)
		_, _ = s.SendMsg(new(text)), s.CloseSend() // RecvMsg reports their errors
		reply := new(text)
		if err := s.RecvMsg(reply); err != nil {
			return connect.Code(status.Code(err)).String()
		}
		return reply.GetValue()
	}
}

func knockHTTP(t *testing.T, c *testkit.Cluster, kinds []cluster.Kind, opts []gateway.Option) knock {
	t.Helper()
	handler, err := gateway.NewHandler(c.AddClient().Cluster, kinds, gateway.Limits{}, opts...)
	require.NoError(t, err)
	return func(path string, _ bool, pairs ...string) string {
		r, w := httptest.NewRequestWithContext(t.Context(), http.MethodPost, path, strings.NewReader(`""`)), httptest.NewRecorder()
		for pair := range slices.Chunk(append(pairs, "Content-Type", "application/json", "Grain-Identity", "1"), 2) {
			r.Header.Add(pair[0], pair[1])
		}
		handler.ServeHTTP(w, r)
		assert.NotRegexp(t, "use one of.*(Unlock|Open|Audit)", w.Body.String())
		found := regexp.MustCompile(`"code":"(\w+)"|^(?:{"result":)?"([^"]*)"`).FindStringSubmatch(w.Body.String())
		require.NotNil(t, found, w.Body.String())
		return found[1] + found[2]
	}
}

func TestWithAuthenticator(t *testing.T) {
	overBoth(t, func(t *testing.T, call knock) {
		for _, row := range []struct{ token, key, want string }{
			{"ada", "k", "ada:1"}, {"bob", "k", "bob:2"}, {"", "k", ":3"}, {"ada", `"k"`, "ada:1"}, {"bob", `"k"`, "bob:2"},
			{"wrong", "k", "unauthenticated"}, {"binary", "k", "unauthenticated"}, {"busy", "k", "unavailable"}, {"slow", "k", "unavailable"},
			{"offline", "k", "unavailable"}, {"no store", "k", "unavailable"}, {"no session", "k", "unauthenticated"}, {"malformed", "k", "internal"},
		} {
			assert.Equal(t, row.want, call("/door.Door/Knock", false, "authorization", row.token, "idempotency-key", row.key,
				"protocluster-principal", "ada", "protocluster-key-scope", "ada"), "%v", row)
		}
		assert.Equal(t, "ada", call("/door.Door/Peek", true, "authorization", "ada"))
		assert.Equal(t, "unauthenticated", call("/door.Door/Peek", true, "authorization", "wrong"))
	}, gateway.WithAuthenticator(byToken))
}

func TestWithAuthenticator_Misuse(t *testing.T) {
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		kinds := []cluster.Kind{doorpb.NewDoorKind(nil)}
		assert.ErrorContains(t, gateway.Register(grpc.NewServer(), c.Node(0).Cluster, kinds, gateway.WithAuthenticator(nil)), "nil function")
		twice := gateway.WithAuthenticator(byToken)
		assert.ErrorContains(t, gateway.Register(grpc.NewServer(), c.Node(0).Cluster, kinds, twice, twice), "given twice")
	})
}

func TestInternalMethodsAreNotServed(t *testing.T) {
	overBoth(t, func(t *testing.T, call knock) {
		for _, service := range []string{"/door.Door/", "/old.Gate/"} {
			for _, method := range []string{"Unlock", "Open", "Audit"} {
				assert.Equal(t, "unimplemented", call(service+method, method == "Audit"), service+method)
			}
		}
	})
}

// An interceptor sees the principal and the current name, so an old name is no way around it.
func TestOriginalNamesAreServed(t *testing.T) {
	onlyAda := func(ctx context.Context, request any, info *grpc.UnaryServerInfo, next grpc.UnaryHandler) (any, error) {
		if info.FullMethod == "/door.Door/Knock" && cluster.PrincipalOf(ctx) != "ada" {
			return nil, status.Error(codes.PermissionDenied, "only ada may knock")
		}
		return next(ctx, request)
	}
	overBoth(t, func(t *testing.T, call knock) {
		for _, path := range []string{"/door.Door/Knock", "/door.Door/Ring", "/old.Gate/Knock", "/old.Gate/Ring"} {
			assert.Equal(t, "ada:1", call(path, false, "authorization", "ada", "idempotency-key", "k"), path)
			assert.Equal(t, "permission_denied", call(path, false, "authorization", "bob"), path)
		}
		assert.Equal(t, "ada", call("/old.Gate/Look", true, "authorization", "ada"))
	}, gateway.WithInterceptors(onlyAda, nil), gateway.WithAuthenticator(byToken))
}
