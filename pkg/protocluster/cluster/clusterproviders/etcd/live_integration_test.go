//go:build integration

package etcd_test

import (
	"bytes"
	"context"
	"errors"
	"net"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/etcd"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/etcd/etcdtest"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/internal/storetest"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/internal/viewstore"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// eventTimeout is the timeout for an expected event.
const eventTimeout = 20 * time.Second

// lossy is a network that can lose the response to the next write of the view.
type lossy struct {
	remote.Network

	losing atomic.Bool
}

func (f *lossy) Dial(ctx context.Context, address string) (net.Conn, error) {
	conn, err := f.Network.Dial(ctx, address)
	return &lossyConn{Conn: conn, network: f}, err
}

type lossyConn struct {
	net.Conn

	network *lossy
	lost    atomic.Bool
}

func (c *lossyConn) Write(p []byte) (int, error) {
	if bytes.Contains(p, []byte("/view")) && c.network.losing.CompareAndSwap(true, false) {
		c.lost.Store(true)
		time.AfterFunc(200*time.Millisecond, func() { _ = c.Close() }) // by then, etcd has applied the write
	}
	return c.Conn.Write(p)
}

func (c *lossyConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	for c.lost.Load() {
		if _, err := c.Conn.Read(p); err != nil {
			return 0, syscall.ECONNRESET
		}
	}
	return n, err
}

func control(t testing.TB, servers *etcdtest.Servers, user ...string) *clientv3.Client {
	t.Helper()
	config := clientv3.Config{Endpoints: servers.Endpoints, DialTimeout: eventTimeout}
	if len(user) > 0 {
		config.Username, config.Password = user[0], user[1]
	}
	client, err := clientv3.New(config)
	require.NoError(t, err)
	t.Cleanup(func() { _ = client.Close() })
	return client
}

func TestLive_ViewStore(t *testing.T) {
	servers := etcdtest.Start(t, etcdtest.Config{})
	client := control(t, servers)
	testkit.TestLiveViewStore(t, func(t testing.TB) testkit.ViewStoreSetup {
		t.Helper()
		name := strings.ReplaceAll(t.Name(), "/", ".")
		key := "protocluster/" + name + "/view"
		networks := map[int]*lossy{}
		links := storetest.Links(func(node int) remote.Network {
			networks[node] = &lossy{Network: remote.TCP{}}
			return networks[node]
		})
		return testkit.ViewStoreSetup{
			Store:   func(int) cluster.ViewStore { return etcd.New(etcd.WithEndpoints(servers.Endpoints...)) },
			Network: func(node int) remote.Network { return links(node) },
			Name:    name,
			Overwrite: func(data []byte) {
				_, err := client.Delete(t.Context(), key)
				if data != nil {
					_, err = client.Put(t.Context(), key, string(data))
				}
				require.NoError(t, err)
			},
			Cut:        func(node int) { links(node).Cut() },
			Heal:       func(node int) { links(node).Heal() },
			LoseAnswer: func(node int) { networks[node].losing.Store(true) },
			Settle:     2 * time.Second,
			Linger:     15 * time.Second,
			Expiry:     25 * time.Second,
		}
	})
}

// live is a store connected to a real etcd.
type live struct {
	testing.TB

	store cluster.Store
	log   *storetest.Journal
}

func goLive(t testing.TB, config etcd.Config) *live {
	t.Helper()
	l := &live{TB: t, log: new(storetest.Journal)}
	l.store = open(t, storetest.Node{Name: "shop", Over: remote.TCP{}, Log: l.log}, etcd.WithConfig(config))
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(t.Context()), time.Second)
		defer cancel()
		_ = l.store.Close(ctx) // etcd may have been killed
	})
	return l
}

func (l *live) within(d time.Duration) context.Context {
	ctx, cancel := context.WithTimeout(l.Context(), d)
	l.Cleanup(cancel)
	return ctx
}

func (l *live) read() cluster.Record {
	l.Helper()
	r, err := l.store.Read(l.within(eventTimeout))
	require.NoError(l, err)
	return r
}

func (l *live) write(data string, version uint64) uint64 {
	l.Helper()
	now, err := l.store.Write(l.within(eventTimeout), []byte(data), version)
	require.NoError(l, err)
	return now
}

// soon retries f until it succeeds, for up to five seconds.
func (l *live) soon(f func(ctx context.Context) error) {
	l.Helper()
	ctx, err := l.within(5*time.Second), errors.New("not tried")
	for err != nil && ctx.Err() == nil {
		try, cancel := context.WithTimeout(ctx, time.Second) // a request forwarded to a dead leader hangs
		err = f(try)
		cancel()
	}
	require.NoError(l, err)
}

// replace overwrites the record, whatever its version.
func (l *live) replace(data string) (version uint64) {
	l.Helper()
	l.soon(func(ctx context.Context) error {
		r, err := l.store.Read(ctx)
		if err == nil {
			version, err = l.store.Write(ctx, []byte(data), r.Version)
		}
		return err
	})
	return version
}

// Kill the leader, then all servers, and finally restart them with no data.
func TestLive_Servers(t *testing.T) {
	servers := etcdtest.Start(t, etcdtest.Config{Hosts: []string{"127.43.0.1", "127.43.0.2", "127.43.0.3"}})
	l := goLive(t, etcd.Config{Endpoints: servers.Endpoints})
	l.write("one", 0)
	require.NoError(t, l.store.Announce(l.within(eventTimeout), "a", []byte("a joins")))

	leader := servers.Leader(eventTimeout)
	require.NotEqual(t, -1, leader, "there is no leader")
	servers.Kill(leader)
	version := l.replace("two")
	servers.Restart()
	assert.Len(t, l.read().Joiners, 1)

	before := l.read()
	waited := make(chan error, 1)
	go func() { waited <- l.store.Wait(l.within(time.Minute), before) }()
	<-time.After(100 * time.Millisecond) // let the watch start
	servers.Kill()
	require.ErrorContains(t, <-waited, servers.Endpoints[0])
	_, err := l.store.Read(l.within(time.Second))
	require.ErrorContains(t, err, "no answer from "+strings.Join(servers.Endpoints, ","))
	// The last attempt to connect may have reached a server just before it was killed.
	require.EventuallyWithT(t, func(c *assert.CollectT) {
		_, err := l.store.Read(l.within(time.Second))
		assert.ErrorContains(c, err, "connection refused")
	}, eventTimeout, 50*time.Millisecond)
	servers.Restart()
	l.soon(func(ctx context.Context) error { _, err := l.store.Read(ctx); return err })
	assert.Equal(t, version, l.read().Version, "the record should survive a restart")

	servers.Wipe()
	l.soon(func(ctx context.Context) error { return l.store.Wait(ctx, before) })
	assert.Nil(t, l.read().Data)
	_, err = l.store.Write(l.within(eventTimeout), []byte("three"), version)
	require.ErrorIs(t, err, cluster.ErrConflict)
	assert.Eventually(t, func() bool { return len(l.read().Joiners) == 1 }, eventTimeout, 50*time.Millisecond, "the join request should be restored")
}

// Restoring a backup rolls back the record and its version.
func TestLive_Backup(t *testing.T) {
	servers := etcdtest.Start(t, etcdtest.Config{})
	l := goLive(t, etcd.Config{Endpoints: servers.Endpoints})
	l.write("one", 0)
	restore := servers.Backup()
	two := l.replace("two")
	before := l.read()
	restore()
	l.soon(func(ctx context.Context) error { return l.store.Wait(ctx, before) })
	assert.Equal(t, "one", string(l.read().Data))
	_, err := l.store.Write(l.within(eventTimeout), []byte("three"), two)
	require.ErrorIs(t, err, cluster.ErrConflict)
}

// The permission that the errors suggest is sufficient, and invalid credentials are
// rejected.
func TestLive_Permissions(t *testing.T) {
	servers := etcdtest.Start(t, etcdtest.Config{Args: []string{"--bcrypt-cost", "4"}})
	root := control(t, servers)
	for _, user := range []string{"root", "shop"} {
		_, err := root.UserAdd(t.Context(), user, "secret")
		require.NoError(t, err)
		_, err = root.RoleAdd(t.Context(), user)
		require.NoError(t, err)
		_, err = root.UserGrantRole(t.Context(), user, user)
		require.NoError(t, err)
	}
	_, err := root.AuthEnable(t.Context())
	require.NoError(t, err)
	root = control(t, servers, "root", "secret")

	l := goLive(t, etcd.Config{Endpoints: servers.Endpoints, Username: "shop", Password: "secret"})
	calls := map[string]func(ctx context.Context) error{
		"Read":     func(ctx context.Context) error { _, err := l.store.Read(ctx); return err },
		"Write":    func(ctx context.Context) error { _, err := l.store.Write(ctx, []byte("x"), 0); return err },
		"Wait":     func(ctx context.Context) error { return l.store.Wait(ctx, cluster.Record{}) },
		"Announce": func(ctx context.Context) error { return l.store.Announce(ctx, "a", nil) },
	}
	for name, call := range calls {
		denied, ok := errors.AsType[*etcd.PermissionError](call(l.within(eventTimeout)))
		require.True(t, ok, name)
		assert.Equal(t, "role grant-permission ROLE --prefix readwrite protocluster/shop/", denied.Rule, name)
	}
	_, err = root.RoleGrantPermission(t.Context(), "shop", "protocluster/shop/", clientv3.GetPrefixRangeEnd("protocluster/shop/"),
		clientv3.PermissionType(clientv3.PermReadWrite))
	require.NoError(t, err)
	for _, name := range []string{"Read", "Write", "Wait", "Announce"} {
		require.NoError(t, calls[name](l.within(eventTimeout)), name)
	}
	require.NoError(t, l.store.Withdraw(l.within(eventTimeout)))

	_, err = root.UserChangePassword(t.Context(), "shop", "another")
	require.NoError(t, err)
	for name, config := range map[string]etcd.Config{
		"a wrong password": {Username: "shop", Password: "secret"}, "an unknown user": {Username: "nobody", Password: "secret"}, "nobody": {},
	} {
		config.Endpoints = servers.Endpoints
		_, err := goLive(t, config).store.Read(l.within(eventTimeout))
		require.ErrorIs(t, err, cluster.ErrDenied, name)
		assert.NotContains(t, err.Error(), "secret", name)
	}
}

func TestLive_TooLarge(t *testing.T) {
	l := goLive(t, etcd.Config{Endpoints: etcdtest.Start(t, etcdtest.Config{}).Endpoints})
	version, err := l.store.Write(l.within(eventTimeout), make([]byte, 1535<<10), 0)
	require.NoError(t, err)
	for _, size := range []int{1536 << 10, 3 << 20} {
		_, err = l.store.Write(l.within(eventTimeout), make([]byte, size), version)
		require.ErrorIs(t, err, viewstore.ErrTooLarge)
	}
}
