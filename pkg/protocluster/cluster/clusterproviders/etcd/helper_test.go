package etcd_test

import (
	"context"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/internal/testenv"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/consul/consultest"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/etcd"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/internal/storetest"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

const (
	folder  = "protocluster/shop/"
	viewKey = folder + "view"
)

// TestMain clears the etcdctl environment variables, so that tests cannot reach the
// developer's etcd.
func TestMain(m *testing.M) {
	testenv.ForgetServers()
	os.Exit(m.Run())
}

// A fixture is a fake etcd at example.com:2379 and a store connected to it.
type fixture struct {
	*testing.T
	*fake

	network *testkit.Network
	link    *consultest.Link
	node    storetest.Node
	store   cluster.Store
}

// inBubble runs f with a new fixture in a synctest bubble, then checks that the store
// closes cleanly.
func inBubble(t *testing.T, f func(t *testing.T, b *fixture), opts ...etcd.Option) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		b := &fixture{T: t, network: testkit.NewNetwork()}
		b.fake = serve(t, b.network)
		b.link = &consultest.Link{Network: b.network.Host("node")}
		b.node = storetest.Node{Name: "shop", Over: b.link, Log: new(storetest.Journal)}
		b.store = open(t, b.node, append([]etcd.Option{etcd.WithEndpoints("example.com:2379")}, opts...)...)
		defer func() { assert.NoError(t, b.store.Close(b.within(time.Second))) }()
		f(t, b)
	})
}

// within returns a context that times out after d.
func (b *fixture) within(d time.Duration) context.Context {
	ctx, cancel := context.WithTimeout(b.Context(), d)
	b.Cleanup(cancel)
	return ctx
}

// joiners reads the store and returns the join requests.
func (b *fixture) joiners() []string {
	b.Helper()
	r, err := b.store.Read(b.within(time.Second))
	require.NoError(b, err)
	all := []string{}
	for _, j := range r.Joiners {
		all = append(all, string(j))
	}
	return all
}

func open(t testing.TB, n storetest.Node, opts ...etcd.Option) cluster.Store {
	t.Helper()
	store, err := etcd.New(opts...).OpenStore(n)
	require.NoError(t, err)
	return store
}
