package consul_test

import (
	"context"
	"net/http"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/protocluster/workshop/internal/testenv"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/consul"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/consul/consultest"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/internal/storetest"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

const (
	folder  = "protocluster/shop/"
	viewKey = folder + "view"
)

// TestMain clears the Consul environment variables, so that tests cannot reach the
// developer's Consul. It also sets a proxy, because net/http reads that setting only
// once.
func TestMain(m *testing.M) {
	_ = os.Setenv("HTTP_PROXY", "http://proxy.example:3128")
	_ = os.Setenv("NO_PROXY", "inside.example")
	testenv.ForgetServers()
	os.Exit(m.Run())
}

// A fixture is a fake Consul at consul:8500 and a store connected to it.
type fixture struct {
	*testing.T
	*consultest.Server
	network *testkit.Network
	link    *consultest.Link
	node    storetest.Node
	store   cluster.Store
}

// inBubble runs f with a new fixture in a synctest bubble, then checks that the store
// closes cleanly.
func inBubble(t *testing.T, f func(t *testing.T, b *fixture), opts ...consul.Option) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		b := &fixture{T: t, network: testkit.NewNetwork()}
		b.Server = serve(t, b.network)
		b.link = &consultest.Link{Network: b.network.Host("node")}
		b.node = storetest.Node{Name: "shop", Over: b.link, Log: new(storetest.Journal)}
		b.store = open(t, b.node, append([]consul.Option{consul.WithAddress("consul:8500")}, opts...)...)
		f(t, b)
		b.close()
	})
}

func (b *fixture) close() {
	b.Helper()
	if err := b.store.Close(b.within(time.Second)); err != nil {
		b.Errorf("Close = %v", err)
	}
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
	if err != nil {
		b.Fatal(err)
	}
	var all []string
	for _, j := range r.Joiners {
		all = append(all, string(j))
	}
	return all
}

func open(t testing.TB, n storetest.Node, opts ...consul.Option) cluster.Store {
	t.Helper()
	store, err := consul.New(opts...).OpenStore(n)
	if err != nil {
		t.Fatal(err)
	}
	return store
}

// serve starts a fake Consul at consul:8500 on network.
func serve(t testing.TB, network *testkit.Network) *consultest.Server {
	t.Helper()
	fake := consultest.NewServer()
	serveWith(t, network, fake)
	return fake
}

func serveWith(t testing.TB, network *testkit.Network, handler http.Handler) {
	t.Helper()
	listener, err := network.Host("consul").Listen(t.Context(), ":8500")
	if err != nil {
		t.Fatal(err)
	}
	server := &http.Server{Handler: handler}
	done := make(chan struct{})
	go func() {
		defer close(done)
		_ = server.Serve(listener) // returns when the server is closed
	}()
	t.Cleanup(func() {
		_ = server.Close()
		<-done
	})
}
