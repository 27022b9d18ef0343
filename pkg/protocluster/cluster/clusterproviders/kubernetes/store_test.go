package kubernetes_test

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/internal/storetest"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/internal/viewstore"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/kubernetes"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// An idle store renews its watches occasionally and makes few other requests.
func TestStore_WaitsInKubernetes(t *testing.T) {
	inBubble(t, func(t *testing.T, b *fixture) {
		r, err := b.store.Read(b.within(time.Second))
		require.NoError(t, err)
		begin := time.Now()
		require.NoError(t, b.store.Wait(b.Context(), r))
		assert.InDelta(t, 50, time.Since(begin).Seconds(), 6)
		assert.Equal(t, 2, b.asked("watch"))
		assert.LessOrEqual(t, b.asked("get"), 6)
		assert.Zero(t, b.asked("patch"))
	})
}

// The store backs off while the API server is unreachable.
func TestStore_Outage(t *testing.T) {
	inBubble(t, func(t *testing.T, b *fixture) {
		r, err := b.store.Read(b.within(time.Second))
		require.NoError(t, err)
		b.network.Kill("api")
		ctx, waits := b.within(time.Minute), 0
		for ctx.Err() == nil {
			waits++
			require.Error(t, b.store.Wait(ctx, r))
		}
		assert.Less(t, waits, 130)
		_, err = b.store.Read(b.within(2 * time.Second))
		assert.ErrorContains(t, err, "no answer from http://api (is the API server listening there? see Config.Server)")
		serve(t, b.network)
		_, err = b.store.Read(b.within(time.Second))
		require.NoError(t, err)
	})
}

// The store also backs off if a proxy ends every watch immediately.
func TestStore_WatchesThatEnd(t *testing.T) {
	inBubble(t, func(t *testing.T, b *fixture) {
		listener, err := b.network.Host("proxy").Listen(t.Context(), ":80")
		require.NoError(t, err)
		server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if !r.URL.Query().Has("watch") {
				b.ServeHTTP(w, r)
			}
		})}
		go func() { _ = server.Serve(listener) }()
		defer server.Close()
		store := open(t, b.node, kubernetes.WithConfig(kubernetes.Config{Server: "http://proxy"}))
		defer store.Close(t.Context())
		r, err := store.Read(b.within(time.Second))
		require.NoError(t, err)
		ctx, waits := b.within(time.Minute), 0
		for ctx.Err() == nil {
			waits++
			err = store.Wait(ctx, r)
		}
		require.Error(t, err)
		assert.Less(t, waits, 130)
	})
}

// Every denied call names the missing rule.
func TestPermissionError(t *testing.T) {
	inBubble(t, func(t *testing.T, b *fixture) {
		b.permit()
		for name, call := range map[string]func(ctx context.Context) error{
			"Read":     func(ctx context.Context) error { _, err := b.store.Read(ctx); return err },
			"Write":    func(ctx context.Context) error { _, err := b.store.Write(ctx, nil, 0); return err },
			"Wait":     func(ctx context.Context) error { return b.store.Wait(ctx, cluster.Record{}) },
			"Announce": func(ctx context.Context) error { return b.store.Announce(ctx, "a", nil) },
		} {
			err := call(b.within(time.Second))
			require.ErrorIs(t, err, cluster.ErrDenied, name)
			assert.ErrorContains(t, err, `{apiGroups: [""], resources: [configmaps], resourceNames: [protocluster-shop-view, protocluster-shop-join],`+
				` verbs: [get, watch, create, patch]}`, name)
		}
		b.permit("get", "watch", "create", "patch")
	})
}

// A client needs only read permission.
func TestPermissionError_Client(t *testing.T) {
	inBubble(t, func(t *testing.T, b *fixture) {
		b.node.IsClient = true
		store := open(t, b.node, kubernetes.WithConfig(kubernetes.Config{Server: "http://api"}))
		b.permit()
		_, err := store.Read(b.within(time.Second))
		assert.ErrorContains(t, err, "verbs: [get, watch]}")
		b.permit("get", "watch")
		require.NoError(t, b.store.Wait(b.within(time.Minute), cluster.Record{}))
		require.NoError(t, store.Close(b.within(time.Second)))
		b.permit("get", "watch", "create", "patch")
	})
}

// A lost announcement is restored within one renewal interval, whatever the cause.
func TestAnnounce_IsRestored(t *testing.T) {
	for name, lose := range map[string]func(b *fixture){
		"the ConfigMap is deleted": func(b *fixture) { b.overwrite(join, nil) },
		"the API server is down for a minute": func(b *fixture) {
			b.link.Cut()
			testkit.Advance(time.Minute)
			b.link.Heal()
		},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T, b *fixture) {
				require.NoError(t, b.store.Announce(b.within(time.Second), "a", []byte("a joins")))
				lose(b)
				testkit.Advance(11 * time.Second) // one timeout plus one interval
				assert.Equal(t, []string{"a joins"}, b.joiners())
			})
		})
	}
}

// Members delete the join request of a node that crashed while joining. Clients do not.
func TestAnnounce_IsDeletedByOthers(t *testing.T) {
	inBubble(t, func(t *testing.T, b *fixture) {
		dead := b.node
		dead.Over = b.network.Host("dead")
		store := open(t, dead, kubernetes.WithConfig(kubernetes.Config{Server: "http://api"}))
		require.NoError(t, store.Announce(b.within(time.Second), "dead", []byte("x")))
		b.network.Kill("dead")
		client := b.node
		client.IsClient = true
		reader := open(t, client, kubernetes.WithConfig(kubernetes.Config{Server: "http://api"}))
		for _, s := range []cluster.Store{reader, b.store} {
			for begin := time.Now(); time.Since(begin) < 30*time.Second; {
				r, err := s.Read(b.within(time.Second))
				require.NoError(t, err)
				require.NoError(t, s.Wait(b.Context(), r))
			}
			if s == reader {
				assert.Equal(t, []string{"dead"}, b.entries(join))
			}
		}
		assert.Empty(t, b.entries(join))
		require.NoError(t, reader.Close(b.within(time.Second)))
		ended, cancel := context.WithCancel(b.Context())
		cancel()
		_ = store.Close(ended) // fails, because its host was killed
	})
}

func TestAnnounce_LogsEachOutageOnce(t *testing.T) {
	inBubble(t, func(t *testing.T, b *fixture) {
		require.NoError(t, b.store.Announce(b.within(time.Second), "a", []byte("a joins")))
		for range 2 {
			b.link.Cut()
			testkit.Advance(time.Minute)
			b.link.Heal()
			testkit.Advance(time.Minute)
		}
		log := b.node.Log.String()
		assert.Equal(t, 2, strings.Count(log, "kubernetes: failed to renew the join request"), log)
		assert.Equal(t, 2, strings.Count(log, "kubernetes: renewed the join request again"), log)
	})
}

// Invalid cluster names are mapped to valid ConfigMap names without collisions.
func TestNames(t *testing.T) {
	inBubble(t, func(t *testing.T, b *fixture) {
		for _, name := range []string{"shop-", "Shop", "my shop", "my_shop", "", "ü", strings.Repeat("x", 300), "a.b", "shop-view"} {
			n := b.node
			n.Name = name
			store := open(t, n, kubernetes.WithConfig(kubernetes.Config{Server: "http://api"}))
			_, err := store.Write(b.within(time.Second), []byte(name), 0)
			require.NoError(t, err, name)
			require.NoError(t, store.Close(b.within(time.Second)))
		}
	})
}

func TestStore_TooLarge(t *testing.T) {
	inBubble(t, func(t *testing.T, b *fixture) {
		_, err := b.store.Write(b.within(time.Second), []byte(strings.Repeat("x", 1<<20+1)), 0)
		require.ErrorIs(t, err, viewstore.ErrTooLarge)
		assert.ErrorContains(t, err, "1 MiB")
	})
}

func TestStore_TooLargeForAProxy(t *testing.T) {
	for status, tooLarge := range map[int]bool{http.StatusRequestEntityTooLarge: true, http.StatusInternalServerError: false} {
		inBubble(t, func(t *testing.T, b *fixture) {
			storetest.ServeProxyError(t, b.network.Host("proxy"), ":80", status)
			_, err := b.store.Write(b.within(time.Second), []byte("view"), 1)
			require.Error(t, err)
			assert.Equal(t, tooLarge, errors.Is(err, viewstore.ErrTooLarge), "status %d: %v", status, err)
		}, kubernetes.WithConfig(kubernetes.Config{Server: "http://proxy"}))
	}
}

func TestStore_SlowLookups(t *testing.T) {
	inBubble(t, func(t *testing.T, b *fixture) {
		storetest.TestSlowLookups(t, b.node, func(n storetest.Node) cluster.Store {
			return open(t, n, kubernetes.WithConfig(kubernetes.Config{Server: "http://api"}))
		})
	})
}
