package dialing_test

import (
	"context"
	"net"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/test/bufconn"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/dialing"
)

const patience = time.Second // of each call of Connect

// A rig connects to a server that can be slow to dial.
type rig struct {
	attempts dialing.Attempts
	listener *bufconn.Listener
	pending  atomic.Int32 // the dials in progress
}

func run(t *testing.T, f func(*testing.T, *rig)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		r := &rig{listener: bufconn.Listen(1 << 16)}
		server := grpc.NewServer()
		go func() { _ = server.Serve(r.listener) }()
		defer server.Stop()
		defer r.attempts.Close()
		f(t, r)
	})
}

// connect calls Connect once. Its new attempt takes delay, and then fails if failure is not nil.
func (r *rig) connect(t *testing.T, delay time.Duration, failure error) (*grpc.ClientConn, error) {
	t.Helper()
	dial := grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) {
		r.pending.Add(1)
		defer r.pending.Add(-1)
		if background.Sleep(ctx, delay) && failure != nil {
			return nil, failure
		}
		return r.listener.DialContext(ctx)
	})
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	conn, err := r.attempts.Connect(ctx, "server", func(address string) (*grpc.ClientConn, error) {
		return grpc.NewClient("passthrough:///"+address, dial, grpc.WithTransportCredentials(insecure.NewCredentials()))
	})
	if err == nil {
		t.Cleanup(func() { _ = conn.Close() })
	}
	synctest.Wait()
	return conn, err
}

func TestConnect_FinishesASlowAttempt(t *testing.T) {
	const delay = 5500 * time.Millisecond
	run(t, func(t *testing.T, r *rig) {
		began := time.Now()
		for range delay / patience {
			_, err := r.connect(t, delay, nil)
			require.Error(t, err)
			assert.EqualValues(t, 1, r.pending.Load())
		}

		conn, err := r.connect(t, delay, nil)
		require.NoError(t, err)
		assert.Equal(t, connectivity.Ready, conn.GetState())
		assert.Equal(t, delay, time.Since(began))
		assert.Zero(t, r.pending.Load())
	})
}

func TestConnect_DoesNotWaitForALostAttempt(t *testing.T) {
	run(t, func(t *testing.T, r *rig) {
		_, err := r.connect(t, time.Hour, nil)
		require.Error(t, err)

		healed := time.Now()
		_, err = r.connect(t, 0, nil)
		require.NoError(t, err)
		assert.Zero(t, time.Since(healed))
		assert.Zero(t, r.pending.Load())
	})
}

func TestConnect_ReportsOnlyANewFailure(t *testing.T) {
	run(t, func(t *testing.T, r *rig) {
		_, err := r.connect(t, patience+time.Millisecond, syscall.ENETUNREACH)
		require.Error(t, err)

		conn, err := r.connect(t, patience/2, syscall.ECONNREFUSED)
		require.NoError(t, err)
		assert.ErrorContains(t, conn.Invoke(t.Context(), "/a/b", new(emptypb.Empty), new(emptypb.Empty)), syscall.ECONNREFUSED.Error())
	})
}

func TestAttempts_End(t *testing.T) {
	for name, end := range map[string]func(*rig){
		"timeout": func(*rig) { <-time.After(dialing.Timeout - patience) },
		"Close":   func(r *rig) { r.attempts.Close() },
	} {
		t.Run(name, func(t *testing.T) {
			run(t, func(t *testing.T, r *rig) {
				_, err := r.connect(t, time.Hour, nil)
				require.Error(t, err)

				end(r)
				synctest.Wait()
				assert.Zero(t, r.pending.Load())
			})
		})
	}
}
