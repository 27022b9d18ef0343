package etcd_test

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/etcd"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// intercept makes a fake server call check before each request and stream.
func intercept(check func(ctx context.Context) error) []grpc.ServerOption {
	return []grpc.ServerOption{
		grpc.UnaryInterceptor(func(ctx context.Context, r any, _ *grpc.UnaryServerInfo, next grpc.UnaryHandler) (any, error) {
			if err := check(ctx); err != nil {
				return nil, err
			}
			return next(ctx, r)
		}),
		grpc.StreamInterceptor(func(server any, s grpc.ServerStream, _ *grpc.StreamServerInfo, next grpc.StreamHandler) error {
			if err := check(s.Context()); err != nil {
				return err
			}
			return next(server, s)
		}),
	}
}

func TestStore_SkipsServerWithoutLeader(t *testing.T) {
	inBubble(t, func(t *testing.T, b *fixture) {
		var rejected atomic.Int64
		serveAt(t, b.network, "isolated", intercept(func(ctx context.Context) error {
			if len(metadata.ValueFromIncomingContext(ctx, rpctypes.MetadataRequireLeaderKey)) == 0 {
				<-ctx.Done()
			}
			rejected.Add(1)
			return rpctypes.ErrGRPCNoLeader
		})...)
		for range 10 {
			before, err := b.store.Read(b.within(time.Second))
			require.NoError(t, err)
			_, err = b.store.Write(b.within(time.Second), []byte("x"), before.Version)
			require.NoError(t, err)
			require.NoError(t, b.store.Wait(b.within(time.Second), before))
		}
		require.NoError(t, b.store.Announce(b.within(time.Second), "a", []byte("a")))
		testkit.Advance(time.Minute)
		assert.Equal(t, []string{"a"}, b.joiners())
		assert.Empty(t, b.node.Log.String())
		assert.Positive(t, rejected.Load())
	}, etcd.WithEndpoints("isolated:2379", "example.com:2379"))
}

// After a restore, etcd holds any request whose token was issued after the backup.
func TestStore_ReplacesTokenAfterRestore(t *testing.T) {
	inBubble(t, func(t *testing.T, b *fixture) {
		var restored atomic.Bool
		serveAt(t, b.network, "restored", intercept(func(ctx context.Context) error {
			if len(metadata.ValueFromIncomingContext(ctx, rpctypes.TokenFieldNameGRPC)) == 0 {
				restored.Store(false) // a new login
			} else if restored.Load() {
				<-ctx.Done()
			}
			return ctx.Err()
		})...).permit("shop", "secret", "read")
		read := func() error {
			_, err := b.store.Read(b.within(time.Second))
			return err
		}
		for _, call := range []func() error{read, func() error { return b.store.Wait(b.Context(), cluster.Record{}) }} {
			require.NoError(t, read())
			restored.Store(true)
			require.ErrorIs(t, call(), context.DeadlineExceeded)
			synctest.Wait()
			require.NoError(t, read())
		}
	}, etcd.WithConfig(etcd.Config{Endpoints: []string{"restored:2379"}, Username: "shop", Password: "secret"}))
}

// The server has its own timer for a request's deadline, which may fire before the caller's.
func TestStore_ReportsDeadlineThatServerNoticedFirst(t *testing.T) {
	inBubble(t, func(t *testing.T, b *fixture) {
		serveAt(t, b.network, "early", intercept(func(context.Context) error { return context.DeadlineExceeded })...)
		_, err := b.store.Read(b.within(time.Second))
		require.ErrorIs(t, err, context.DeadlineExceeded)
		_, err = b.store.Write(b.within(time.Second), []byte("x"), 0)
		require.ErrorIs(t, err, context.DeadlineExceeded)
		require.ErrorIs(t, b.store.Wait(b.within(time.Second), cluster.Record{}), context.DeadlineExceeded)
	}, etcd.WithEndpoints("early:2379"))
}

func TestStore_RedactsEndpoints(t *testing.T) {
	inBubble(t, func(t *testing.T, b *fixture) {
		b.network.Kill("example.com")
		_, err := b.store.Read(b.within(time.Second))
		require.ErrorContains(t, err, "http://xxxxx@example.com:2379")
		assert.NotContains(t, err.Error(), "secret")
	}, etcd.WithEndpoints("http://shop:secret@example.com:2379"))
}
