package etcd_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/etcd"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/internal/storetest"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/internal/viewstore"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// An idle store only renews its watch occasionally.
func TestStore_WaitsInEtcd(t *testing.T) {
	inBubble(t, func(t *testing.T, b *fixture) {
		r, err := b.store.Read(b.within(time.Second))
		require.NoError(t, err)
		begin := time.Now()
		require.NoError(t, b.store.Wait(b.Context(), r))
		assert.InDelta(t, 45, time.Since(begin).Seconds(), 1)
		assert.Equal(t, 1, b.asked("watch"))
		assert.Equal(t, 1, b.asked("range"))
		assert.Zero(t, b.asked("txn"))
	})
}

// After etcd loses its data, its revisions start over. Wait must not block until the old
// revision is reached.
func TestStore_EtcdLosesData(t *testing.T) {
	inBubble(t, func(t *testing.T, b *fixture) {
		version := uint64(0)
		for i := range 50 {
			var err error
			version, err = b.store.Write(b.within(time.Second), fmt.Append(nil, i), version)
			require.NoError(t, err)
		}
		r, err := b.store.Read(b.within(time.Second))
		require.NoError(t, err)
		b.reset()
		require.NoError(t, b.store.Wait(b.within(time.Second), r), "Wait should return immediately")
		_, err = b.store.Write(b.within(time.Second), []byte("x"), version)
		require.ErrorIs(t, err, cluster.ErrConflict)
		now, err := b.store.Read(b.within(time.Second))
		require.NoError(t, err)
		assert.Nil(t, now.Data)
		assert.Less(t, now.Revision, r.Revision)
	})
}

// The store backs off while etcd is unreachable, and reconnects within two seconds of its
// return.
func TestStore_Outage(t *testing.T) {
	inBubble(t, func(t *testing.T, b *fixture) {
		r, err := b.store.Read(b.within(time.Second))
		require.NoError(t, err)
		b.network.Kill("example.com")
		ctx, waits := b.within(3*time.Minute), 0
		for ctx.Err() == nil {
			waits++
			err = b.store.Wait(ctx, r)
			require.Error(t, err)
		}
		assert.Less(t, waits, 400)
		_, err = b.store.Read(b.within(2 * time.Second))
		assert.ErrorContains(t, err, "no answer from example.com:2379 (is etcd listening there? see WithEndpoints and ETCDCTL_ENDPOINTS)")
		assert.ErrorContains(t, err, "refused")

		serve(t, b.network)
		testkit.Advance(2 * time.Second)
		_, err = b.store.Read(b.within(time.Second))
		require.NoError(t, err)
	})
}

// The password file is reread after etcd rejects the old password.
func TestStore_User(t *testing.T) {
	path := t.TempDir() + "/password"
	writeFile(t, path, "one\n")
	inBubble(t, func(t *testing.T, b *fixture) {
		b.permit("shop", "one", "readwrite")
		_, err := b.store.Write(b.within(time.Second), []byte("x"), 0)
		require.NoError(t, err)
		b.permit("shop", "two", "readwrite")
		_, err = b.store.Read(b.within(time.Second))
		require.ErrorIs(t, err, cluster.ErrDenied)
		assert.ErrorContains(t, err, "rejected the username or password")
		writeFile(t, path, "\ufefftwo\r\n")
		r, err := b.store.Read(b.within(time.Second))
		require.NoError(t, err)
		assert.Equal(t, "x", string(r.Data))
	}, etcd.WithConfig(etcd.Config{Endpoints: []string{"example.com:2379"}, Username: "shop", PasswordFile: path}))
}

// Every denied call names the missing permission.
func TestPermissionError(t *testing.T) {
	for rights, want := range map[string]string{
		"":  "etcdctl role grant-permission ROLE --prefix readwrite protocluster/shop/",
		"-": "requires authentication; set Username and a password",
	} {
		options := []etcd.Option{etcd.WithConfig(etcd.Config{Endpoints: []string{"example.com:2379"}, Username: "shop", Password: "secret"})}
		if rights == "-" {
			options = nil
		}
		inBubble(t, func(t *testing.T, b *fixture) {
			b.permit("shop", "secret", "")
			for name, call := range map[string]func(ctx context.Context) error{
				"Read":     func(ctx context.Context) error { _, err := b.store.Read(ctx); return err },
				"Write":    func(ctx context.Context) error { _, err := b.store.Write(ctx, nil, 0); return err },
				"Wait":     func(ctx context.Context) error { return b.store.Wait(ctx, cluster.Record{}) },
				"Announce": func(ctx context.Context) error { return b.store.Announce(ctx, "a", nil) },
			} {
				err := call(b.within(time.Second))
				assert.ErrorIs(t, err, cluster.ErrDenied, name)
				assert.ErrorContains(t, err, want, name)
				assert.NotContains(t, err.Error(), "secret", name)
			}
			b.permit("shop", "secret", "readwrite")
			if rights == "-" {
				b.mu.Lock()
				b.passwords = nil
				b.mu.Unlock()
			}
		}, options...)
	}
}

// A client needs only read permission.
func TestPermissionError_Client(t *testing.T) {
	inBubble(t, func(t *testing.T, b *fixture) {
		b.permit("shop", "secret", "")
		b.node.IsClient = true
		store := open(t, b.node, etcd.WithConfig(etcd.Config{Endpoints: []string{"example.com:2379"}, Username: "shop", Password: "secret"}))
		_, err := store.Read(b.within(time.Second))
		assert.ErrorContains(t, err, "--prefix read protocluster/shop/")
		b.permit("shop", "secret", "read")
		_, err = store.Read(b.within(time.Second))
		require.NoError(t, err)
		require.NoError(t, store.Close(b.within(time.Second)))
	})
}

func TestStore_TooLarge(t *testing.T) {
	inBubble(t, func(t *testing.T, b *fixture) {
		for limit, size := range map[string]int{"etcd": 1600 << 10, "gRPC": 5 << 20} {
			_, err := b.store.Write(b.within(time.Second), make([]byte, size), 0)
			require.ErrorIs(t, err, viewstore.ErrTooLarge, limit)
			assert.ErrorContains(t, err, "--max-request-bytes", limit)
		}
	})
}

func TestStore_TooLargeForAProxy(t *testing.T) {
	for status, tooLarge := range map[int]bool{http.StatusRequestEntityTooLarge: true, http.StatusInternalServerError: false} {
		inBubble(t, func(t *testing.T, b *fixture) {
			storetest.ServeProxyError(t, b.network.Host("proxy"), ":80", status)
			_, err := b.store.Write(b.within(time.Second), []byte("view"), 1)
			require.Error(t, err)
			assert.Equal(t, tooLarge, errors.Is(err, viewstore.ErrTooLarge), "status %d: %v", status, err)
		}, etcd.WithEndpoints("proxy:80"))
	}
}

func TestStore_SlowLookups(t *testing.T) {
	inBubble(t, func(t *testing.T, b *fixture) {
		storetest.TestSlowLookups(t, b.node, func(n storetest.Node) cluster.Store {
			return open(t, n, etcd.WithEndpoints("example.com:2379"))
		})
	})
}
