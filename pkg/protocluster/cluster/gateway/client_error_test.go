package gateway

import (
	"context"
	"errors"
	"net"
	"net/http"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"
	"google.golang.org/grpc/test/bufconn"
	"google.golang.org/protobuf/types/known/emptypb"
)

// failingCredentials cannot fetch their token.
type failingCredentials struct{}

func (failingCredentials) GetRequestMetadata(context.Context, ...string) (map[string]string, error) {
	return nil, errors.New("fetch https://auth.internal/token?client_secret=SECRET: connection refused")
}

func (failingCredentials) RequireTransportSecurity() bool { return false }

// clientError returns the error of a gRPC client whose proxy answers with the given HTTP status.
func clientError(t *testing.T, code int, opts ...grpc.DialOption) error {
	t.Helper()
	listener := bufconn.Listen(1 << 16)
	proxy := &http.Server{Protocols: new(http.Protocols), Handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, "upstream SECRET.internal failed", code)
	})}
	proxy.Protocols.SetUnencryptedHTTP2(true)
	go func() { _ = proxy.Serve(listener) }()
	defer proxy.Close()

	dial := grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) { return listener.DialContext(ctx) })
	opts = append([]grpc.DialOption{dial, grpc.WithTransportCredentials(insecure.NewCredentials())}, opts...)
	conn, err := grpc.NewClient("passthrough:///proxy", opts...)
	require.NoError(t, err)
	defer conn.Close()
	return conn.Invoke(t.Context(), "/bank.Bank/Charge", new(emptypb.Empty), new(emptypb.Empty))
}

// The errors are real ones, so that this test notices if gRPC rewords them.
func TestOwnStatus_ExcludesTheErrorsOfAGRPCClient(t *testing.T) {
	unreachable := grpc.WithContextDialer(func(context.Context, string) (net.Conn, error) { return nil, errors.New("no route to SECRET") })
	synctest.Test(t, func(t *testing.T) {
		for _, err := range []error{
			clientError(t, http.StatusOK), clientError(t, http.StatusForbidden), clientError(t, http.StatusInternalServerError),
			clientError(t, http.StatusUnauthorized), clientError(t, http.StatusNotFound), clientError(t, http.StatusTooManyRequests),
			clientError(t, http.StatusOK, grpc.WithPerRPCCredentials(failingCredentials{})), clientError(t, http.StatusOK, unreachable),
		} {
			require.ErrorContains(t, err, "SECRET")
			assert.Nil(t, ownStatus(err), "%v", err)
		}
	})

	assert.NotNil(t, ownStatus(status.Error(codes.ResourceExhausted, "no transport: all couriers are busy")))
	assert.NotNil(t, ownStatus(status.Error(codes.InvalidArgument, "transport: must be air, sea or road")))
}
