package gateway_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"connectrpc.com/connect/v2"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/gateway"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/gateway/internal/gen/doorpb"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

const secret = "db.internal:5432"

var errOutage = errors.New("cannot connect to " + secret)

// downStore fails every query, and other calls as the identity says.
type downStore struct{ *memory.Store }

func (s downStore) Load(ctx context.Context, id cluster.Identity, token actor.Token) (driver.Record, error) {
	switch id.Identity {
	case "load":
		return driver.Record{}, errOutage
	case "load is refused":
		return driver.Record{}, fmt.Errorf("%w: %w", state.ErrRefused, errOutage)
	case "load has a status":
		return driver.Record{}, status.Error(codes.Unavailable, secret)
	}
	return s.Store.Load(ctx, id, token)
}

func (s downStore) Save(ctx context.Context, c *driver.Change) error {
	switch c.ID.Identity {
	case "save":
		return errOutage
	case "save is refused":
		return fmt.Errorf("%w: %w", state.ErrRefused, errOutage)
	}
	return s.Store.Save(ctx, c)
}

func (downStore) Identities(context.Context, string, string, string, int) ([]string, error) {
	return nil, errOutage
}

func failedQuery(ctx context.Context) error {
	_, err := state.List(ctx, downStore{}, doorpb.DoorGrainKind, state.Type[knocks]{}, state.Paging{})
	return fmt.Errorf("list the doors: %w", err)
}

// apology is a grain's own status for an error of the library.
type apology struct{ error }

func (a apology) Unwrap() error            { return a.error }
func (apology) GRPCStatus() *status.Status { return status.New(codes.Aborted, "sorry") }

// sqlError is like the error of a PostgreSQL driver.
type sqlError string

func (e sqlError) Error() string    { return secret + " reports " + string(e) }
func (e sqlError) SQLState() string { return string(e) }

// failAs fails in the way that its name says. The secret must never reach a caller.
func failAs(ctx context.Context, how string) error {
	declined := status.Error(codes.FailedPrecondition, "declined")
	switch how {
	case "plain":
		return errOutage
	case "panic":
		panic(errOutage)
	case "panic with a status":
		panic(status.Error(codes.NotFound, secret))
	case "wrapped status":
		return fmt.Errorf("%s: %w", secret, declined)
	case "status and cause":
		return fmt.Errorf("%w: %w", declined, errOutage)
	case "failed name lookup":
		return status.Error(codes.Unavailable, "dns: A record lookup error: "+secret)
	case "Internal", "Unknown", "DataLoss", "DeadlineExceeded":
		code := map[string]codes.Code{
			"Internal": codes.Internal, "Unknown": codes.Unknown, "DataLoss": codes.DataLoss, "DeadlineExceeded": codes.DeadlineExceeded,
		}[how]
		return status.Error(code, secret)
	case "not signed in":
		return status.Error(codes.Unauthenticated, "declined")
	case "session has expired":
		return expiredSession{}
	case "key is refused":
		return fmt.Errorf("ask the bank: %w", status.Error(codes.Unauthenticated, secret))
	case "wrapped sentinel":
		return fmt.Errorf("%s: %w", secret, state.ErrInvalidPaging)
	case "bad statement":
		return sqlError("42P01")
	case "database is down":
		return fmt.Errorf("insert: %w", sqlError("57P01"))
	}
	return failedQuery(ctx)
}

// An expiredSession has one text for the log, and another for its caller.
type expiredSession struct{}

func (expiredSession) Error() string { return secret }
func (expiredSession) GRPCStatus() *status.Status {
	return status.New(codes.Unauthenticated, "declined")
}

// failures lists the arguments of failAs, with the code and the message that the caller gets. The message is "" if it is neutral.
var failures = []struct{ how, code, message string }{
	{"plain", "unknown", ""},
	{"panic", "internal", ""},
	{"panic with a status", "internal", ""},
	{"wrapped status", "failed_precondition", "declined"},
	{"status and cause", "failed_precondition", "declined"},
	{"wrapped sentinel", "invalid_argument", "gateway: invalid paging"},
	{"failed name lookup", "unavailable", ""},
	{"Internal", "internal", ""},
	{"Unknown", "unknown", ""},
	{"DataLoss", "data_loss", ""},
	{"DeadlineExceeded", "deadline_exceeded", ""},
	{"not signed in", "unauthenticated", "declined"},
	{"session has expired", "unauthenticated", "declined"},
	{"key is refused", "internal", ""},
	{"bad statement", "unknown", ""},
	{"database is down", "unavailable", ""},
	{"query", "unavailable", ""},
}

// brokenDoor fails as its identity says.
type brokenDoor struct{ door }

func (brokenDoor) OnStart(ctx grain.Context) error {
	if message, ok := strings.CutPrefix(ctx.Identity().Identity, "start:"); ok {
		return errors.New(message)
	}
	if how, ok := strings.CutPrefix(ctx.Identity().Identity, "OnStart:"); ok {
		return failAs(ctx, how)
	}
	return nil
}

func (d brokenDoor) Knock(ctx grain.Context, r *text) (*text, error) {
	switch action, rest, _ := strings.Cut(ctx.Identity().Identity, ":"); action {
	case "say":
		return nil, errors.New(rest)
	case "method":
		return nil, failAs(ctx, rest)
	case "call":
		return doorpb.NewDoorGrainClient(ctx.Cluster(), rest).Knock(ctx, r)
	case "query":
		return nil, failedQuery(ctx)
	case "erase":
		return nil, state.EraseStored(ctx, downStore{}, doorpb.DoorGrainID("load"))
	case "apologize":
		return nil, apology{failedQuery(ctx)}
	case "panic":
		panic(failedQuery(ctx))
	}
	return d.door.Knock(ctx, r)
}

func (d brokenDoor) Peek(ctx grain.Context, r *text, stream *grain.Stream[*text]) error {
	_, err := d.Knock(ctx, r)
	stream.Close(err)
	return nil
}

// guards returns an authenticator, interceptors, an authorizer and a route. Each fails for an identity that begins with its name.
func guards() []gateway.Option {
	check := func(ctx context.Context, name string) error {
		identity, _ := gateway.Identity(ctx)
		if where, how, _ := strings.Cut(identity, ":"); where == name {
			return failAs(ctx, how)
		}
		return nil
	}
	return []gateway.Option{
		gateway.WithAuthenticator(func(ctx context.Context, _ http.Header) (string, error) { return "", check(ctx, "authenticator") }),
		gateway.WithAuthorizer(func(ctx context.Context, _ cluster.Identity, _ string) error { return check(ctx, "authorizer") }),
		gateway.WithRoute("POST /route", func(r *http.Request) (int, error) { return 0, check(r.Context(), "route") }),
		gateway.WithInterceptors(func(ctx context.Context, request any, _ *grpc.UnaryServerInfo, next grpc.UnaryHandler) (any, error) {
			if err := check(ctx, "interceptor"); err != nil {
				return nil, err
			}
			return next(ctx, request)
		}, func(server any, stream grpc.ServerStream, _ *grpc.StreamServerInfo, next grpc.StreamHandler) error {
			if err := check(stream.Context(), "interceptor"); err != nil {
				return err
			}
			return next(server, stream)
		}),
	}
}

type logBuffer struct {
	mu   sync.Mutex
	text strings.Builder
}

func (b *logBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.Write(p)
}

func (b *logBuffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.String()
}

// A failingCall calls a brokenDoor, and returns the code and message of the error.
type failingCall func(identity string) (code, message string)

// onEveryRoute runs f for both protocols, for a unary and a streaming method, and for a local and a remote grain.
func onEveryRoute(t *testing.T, f func(t *testing.T, fail failingCall, log *logBuffer)) {
	t.Helper()
	for protocol, serve := range map[string]func(*testing.T, *testkit.Cluster, *cluster.Cluster, string) failingCall{"gRPC": failGRPC, "HTTP": failHTTP} {
		for _, method := range []string{"Knock", "Peek"} {
			for _, where := range []string{"local", "remote"} {
				t.Run(protocol+" "+method+" "+where, func(t *testing.T) {
					log := new(logBuffer)
					kind := doorpb.NewDoorKind(func() doorpb.DoorGrain { return brokenDoor{} }, state.Durable(downStore{memory.New()}, state.Type[knocks]{}))
					testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
						node := c.Node(0)
						if where == "remote" {
							node = c.AddClient()
						}
						f(t, serve(t, c, node.Cluster, "/door.Door/"+method), log)
					}, testkit.WithKinds(kind), testkit.WithClusterLogger(slog.New(slog.NewTextHandler(log, nil))))
				})
			}
		}
	}
}

func failGRPC(t *testing.T, c *testkit.Cluster, node *cluster.Cluster, path string) failingCall {
	t.Helper()
	server := grpc.NewServer()
	require.NoError(t, gateway.Register(server, node, []cluster.Kind{doorpb.NewDoorKind(nil)}, guards()...))
	conn := dial(t, c, server)
	return func(identity string) (code, message string) {
		ctx := context.WithoutCancel(call(t, identity)) // so that the gateway reports any timeout
		s := status.Convert(conn.Invoke(ctx, path, new(text), new(text)))
		return connect.Code(s.Code()).String(), s.Message()
	}
}

func failHTTP(t *testing.T, _ *testkit.Cluster, node *cluster.Cluster, path string) failingCall {
	t.Helper()
	handler, err := gateway.NewHandler(node, []cluster.Kind{doorpb.NewDoorKind(nil)}, gateway.Limits{}, guards()...)
	require.NoError(t, err)
	return func(identity string) (code, message string) {
		r, w := httptest.NewRequestWithContext(t.Context(), http.MethodPost, path, strings.NewReader(`""`)), httptest.NewRecorder()
		r.Header.Set("Content-Type", "application/json")
		r.Header.Set("Grain-Identity", identity)
		handler.ServeHTTP(w, r)
		found := regexp.MustCompile(`"code":"(\w+)","message":"(.*?)"[,}]`).FindStringSubmatch(w.Body.String())
		require.NotNil(t, found, w.Body.String())
		return found[1], found[2]
	}
}

var neutral = regexp.MustCompile(`^gateway: [a-z ;]+(?:` + regexp.QuoteMeta(gateway.TimeoutAdvice) + `)? \(error ID (\w+)\)$`)

func TestOutage_OnlyTheLogHasTheCause(t *testing.T) {
	onEveryRoute(t, func(t *testing.T, fail failingCall, log *logBuffer) {
		for _, row := range []struct{ identity, want string }{
			{"load", "unavailable"}, {"load is refused", "failed_precondition"}, {"load has a status", "unavailable"},
			{"save", "deadline_exceeded|unknown"}, {"save is refused", "failed_precondition"},
			{"query", "unavailable"}, {"erase", "unavailable"}, {"panic", "internal"},
			{"call:load", "unavailable"}, {"call:query", "unavailable"}, {"call:load has a status", "unavailable"},
			{"authenticator", "unavailable"}, {"interceptor", "unavailable"},
		} {
			code, message := fail(row.identity)
			assert.Regexp(t, row.want, code, row.identity)
			if id := neutral.FindStringSubmatch(message); assert.NotNil(t, id, "%s: %s", row.identity, message) {
				assert.Regexp(t, "error_id="+id[1]+" method=/door.Door/.*"+secret, log.String(), row.identity)
			}
		}
	})
}

func TestOutage_CallersCannotFloodTheLog(t *testing.T) {
	onEveryRoute(t, func(t *testing.T, fail failingCall, log *logBuffer) {
		for range 110 {
			_, message := fail("authenticator")
			require.Contains(t, log.String(), neutral.ReplaceAllString(message, "error_id=$1"))
		}
		assert.Equal(t, 100, strings.Count(log.String(), "error_id="))
	})
}

// checkFailure checks that the caller gets only the wanted message, or a neutral one whose cause is logged if that is "".
func checkFailure(t *testing.T, call failingCall, log *logBuffer, identity, wantCode, wantMessage string) {
	t.Helper()
	code, message := call(identity)
	assert.Regexp(t, "^("+wantCode+")$", code, identity)
	assert.NotContains(t, message, secret, identity)
	if wantMessage != "" {
		assert.Regexp(t, "^"+wantMessage, message, identity)
	} else if id := neutral.FindStringSubmatch(message); assert.NotNil(t, id, "%s: %s", identity, message) {
		assert.Regexp(t, "error_id="+id[1]+` method=.*(door.Door|/route).*`+secret, log.String(), identity)
	}
}

func TestCaller_SeesOnlyItsOwnMessages(t *testing.T) {
	onEveryRoute(t, func(t *testing.T, call failingCall, log *logBuffer) {
		for _, row := range failures {
			for _, where := range []string{"method:", "call:method:", "interceptor:"} {
				checkFailure(t, call, log, where+row.how, row.code, row.message)
			}
			own := ""
			if row.message == "declined" {
				own = row.message
			}
			checkFailure(t, call, log, "OnStart:"+row.how, "failed_precondition|unavailable|"+row.code, own)
			if row.how != "plain" { // that is how they deny a call
				checkFailure(t, call, log, "authenticator:"+row.how, "unauthenticated|"+row.code, own)
				checkFailure(t, call, log, "authorizer:"+row.how, "permission_denied|"+row.code, own)
			}
		}
	})
}

func TestCaller_SeesOnlyItsOwnMessagesFromARoute(t *testing.T) {
	log := new(logBuffer)
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		for _, row := range failures {
			checkFailure(t, failHTTP(t, c, c.Node(0).Cluster, "/route"), log, "route:"+row.how, row.code, row.message)
		}
	}, testkit.WithClusterLogger(slog.New(slog.NewTextHandler(log, nil))))
}

func TestOwnError_IsNotClassifiedByItsText(t *testing.T) {
	onEveryRoute(t, func(t *testing.T, fail failingCall, _ *logBuffer) {
		check := func(identity, wantCode string) {
			code, message := fail(identity)
			assert.Equal(t, wantCode, code, identity)
			assert.Regexp(t, neutral, message, identity)
		}
		for _, message := range []string{
			"The coupon was rejected by the store", "bad state: load too high", "stored data is unreadable", "cluster: request to x",
			"rpc error: code = NotFound desc = no", state.ErrIndexNotReady.Error(), state.ErrInvalidPaging.Error(), state.ErrDuplicate.Error(),
			cluster.ErrKeyReused.Error(), context.Canceled.Error(), actor.ErrNotDelivered.Error(),
		} {
			check("say:"+message, "unknown")
			check("call:say:"+message, "unknown")
			check("start:"+message, "failed_precondition")
		}
		code, message := fail("apologize")
		assert.Equal(t, "aborted: sorry", code+": "+message)
	})
}

// silentStore saves a change, but reports that the connection broke.
type silentStore struct {
	*memory.Store

	saved atomic.Bool
}

func (s *silentStore) Save(ctx context.Context, c *driver.Change) error {
	s.saved.Store(s.Store.Save(ctx, c) == nil)
	return errOutage
}

// lockedDoor fails to start once it has been knocked on.
type lockedDoor struct {
	door

	err error
}

func (d lockedDoor) OnStart(ctx grain.Context) error {
	if state.Of[knocks](ctx).N > 0 {
		return d.err
	}
	return nil
}

// The first attempt is saved, and the cluster's retry then fails in a way that would be definite on its own.
func TestUnknownOutcome_IsNeverADefiniteFailure(t *testing.T) {
	for _, later := range []error{
		&actor.ReplyError{Err: status.Error(codes.NotFound, "another grain's reply")},
		&actor.ReplyError{Err: state.ErrDuplicate},
		fmt.Errorf("call another grain: %w", remote.ErrTooLarge),
	} {
		store := &silentStore{Store: memory.New()}
		kind := doorpb.NewDoorKind(func() doorpb.DoorGrain { return lockedDoor{err: later} }, state.Durable(store, state.Type[knocks]{}))
		testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
			for i, node := range []*testkit.Node{c.Node(0), c.AddClient()} {
				code, message := failHTTP(t, c, node.Cluster, "/door.Door/Knock")(fmt.Sprint(i))
				require.True(t, store.saved.Swap(false))
				assert.Regexp(t, "deadline_exceeded|unknown", code, later)
				assert.Contains(t, message, "may have taken effect", later)
			}
			_, err := doorpb.NewDoorGrainClient(c.Node(0).Cluster, "go").Knock(t.Context(), new(text))
			require.ErrorIs(t, err, actor.ErrUnknownOutcome)
			assert.NotErrorAs(t, err, new(*actor.ReplyError))
			assert.Equal(t, codes.Unknown, status.Code(err))
		}, testkit.WithKinds(kind))
	}
}
