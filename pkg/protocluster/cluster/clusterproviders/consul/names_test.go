package consul_test

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/consul"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/consul/consultest"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/internal/storetest"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// A cluster's keys are the same on every Consul version, whatever its name, so members
// can use agents of different versions.
func TestStore_NamesThatConsulRefuses(t *testing.T) {
	for name, kept := range map[string]string{
		"shop": "shop", "my shop": "my%20shop", "shop~eu": "shop~eu", "a/b:c": "a%2Fb:c", "żółw": "%C5%BC%C3%B3%C5%82w", "a..b": "a..b", "..": "%2E%2E",
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T, b *fixture) {
				b.node.Name = name
				before := open(t, b.node, consul.WithAddress("consul:8500"))
				defer before.Close(t.Context())
				version, err := before.Write(b.within(time.Second), []byte("one"), 0)
				if err != nil {
					t.Fatal(err)
				}
				if err := before.Announce(b.within(time.Second), "a b", []byte("a joins")); err != nil {
					t.Fatal(err)
				}
				if got := string(b.Value("protocluster/" + kept + "/view")); got != "one" {
					t.Fatalf("the record is not at %s: %q", kept, b.Requests())
				}
				b.SetValue("protocluster/"+kept[:1]+"/view", []byte("another cluster's"))

				b.RefuseNames()
				store := open(t, b.node, consul.WithAddress("consul:8500"))
				defer store.Close(t.Context())
				r, err := store.Read(b.within(time.Second))
				if err != nil || string(r.Data) != "one" || r.Version != version || len(r.Joiners) != 1 {
					t.Fatalf("Read = %+v, %v, want the existing record", r, err)
				}
				waited := make(chan error, 1)
				go func() { waited <- store.Wait(t.Context(), r) }()
				testkit.Advance(time.Second)
				if err := store.Announce(b.within(time.Second), "c", []byte("c joins")); err != nil {
					t.Fatal(err)
				}
				synctest.Wait()
				if len(waited) != 1 {
					t.Error("Wait did not notice the join request")
				}
				if err := <-waited; err != nil {
					t.Errorf("Wait = %v", err)
				}
				if _, err := store.Write(b.within(time.Second), []byte("two"), version); err != nil {
					t.Errorf("Write = %v", err)
				}
				testkit.Advance(time.Minute)
				r, err = store.Read(b.within(time.Second))
				joiners := []string{string(r.Joiners[0]), string(r.Joiners[len(r.Joiners)-1])}
				if err != nil || string(r.Data) != "two" || !slices.Equal(joiners, []string{"a joins", "c joins"}) {
					t.Errorf("Read = %q and %q, %v, want \"two\" and both join requests", r.Data, joiners, err)
				}
			})
		})
	}
}

// A token without permission gets an error, whatever the cluster's name. Its listing is
// empty, which must not be mistaken for a lost view.
func TestPermissionError_NamesThatConsulRefuses(t *testing.T) {
	inBubble(t, func(t *testing.T, b *fixture) {
		b.node.Name = "my shop"
		b.RefuseNames()
		store := open(t, b.node, consul.WithAddress("consul:8500"))
		defer store.Close(t.Context())
		if r, err := store.Read(b.within(time.Second)); err != nil || r.Version != 0 {
			t.Fatalf("Read = %+v, %v, want an empty record", r, err)
		}
		version, err := store.Write(b.within(time.Second), []byte("one"), 0)
		if err != nil {
			t.Fatal(err)
		}
		b.Permit("", "session:write", "service:write")
		_, err = store.Read(b.within(time.Second))
		if denied, ok := errors.AsType[*consul.PermissionError](err); !ok || !strings.Contains(denied.Rule, `"protocluster/my%20shop/"`) {
			t.Errorf("Read without permission = %v, want a PermissionError with the rule", err)
		}
		b.Permit("", "key:write", "session:write", "service:write")
		if r, err := store.Read(b.within(time.Second)); err != nil || r.Version != version {
			t.Errorf("Read with permission = %+v, %v, want the existing record", r, err)
		}
	})
}

// Consul 2 rejects the name in transactions too. The error is one that ends a Join.
func TestStore_NamesThatConsul2Refuses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network, fake := testkit.NewNetwork(), consultest.NewServer()
		fake.RefuseNames()
		serveWith(t, network, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path == "/v1/txn" {
				http.Error(w, "Invalid key in transaction: invalid key name", http.StatusBadRequest)
				return
			}
			fake.ServeHTTP(w, r)
		}))
		node := storetest.Node{Name: "my shop", Over: network.Host("node"), Log: new(storetest.Journal)}
		store := open(t, node, consul.WithAddress("consul:8500"))
		defer store.Close(t.Context())

		_, err := store.Read(t.Context())
		if err == nil {
			_, err = store.Write(t.Context(), []byte("one"), 0)
		}
		if !errors.Is(err, cluster.ErrDenied) || !strings.Contains(err.Error(), "give the cluster and its prefix names") {
			t.Errorf("the first view fails with %v, want ErrDenied and advice to change the name", err)
		}
	})
}

// A removed member rejoins with a new ID, even if Consul rejects the cluster's name in
// paths.
func TestCluster_NamesThatConsulRefuses(t *testing.T) {
	for _, name := range []string{"shop", "Straßen & Plätze", "100 %"} {
		t.Run(name, func(t *testing.T) {
			config := func(_ int, c *cluster.Config) *cluster.Config {
				d := *c
				d.Name, d.Provider = name, consul.New(consul.WithAddress("consul:8500"))
				return &d
			}
			testkit.Run(t, 0, func(t *testing.T, c *testkit.Cluster) {
				serve(t, c.Network).RefuseNames()
				for range 3 {
					c.Add()
				}
				c.AwaitMembers(3)
				before, _ := c.Node(2).Self()
				c.Pause(2)
				testkit.Advance(10 * time.Second)
				c.Resume(2)
				ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
				defer cancel()
				if err := c.Node(2).AwaitReady(ctx); err != nil {
					t.Fatal(err)
				}
				if after, in := c.Node(2).Self(); !in || after.ID == before.ID {
					t.Errorf("Self after a pause = %+v, %t, want a member with a different ID from %+v", after, in, before)
				}
			}, testkit.WithLookup(partition.New()), testkit.WithConfig(config),
				testkit.WithKinds(cluster.NewKind("user", actor.PropsFromFunc(func(actor.Context) {}))))
		})
	}
}

// A session can be created only for a machine that is registered in the datacenter.
func TestAnnounce_UnknownMachine(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := testkit.NewNetwork()
		serveWith(t, network, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			http.Error(w, "apply failed: Missing node registration", http.StatusInternalServerError)
		}))
		store := open(t, storetest.Node{Name: "shop", Over: network.Host("node"), Log: new(storetest.Journal)},
			consul.WithAddress("consul:8500"), consul.WithDatacenter("far"))
		defer store.Close(t.Context())
		err := store.Announce(t.Context(), "a", nil)
		if err == nil || !strings.Contains(err.Error(), "select an agent in the datacenter") {
			t.Errorf("Announce = %v, want it to suggest a fix", err)
		}
	})
}

// Requests to localhost and to hosts without a domain bypass the proxy.
func TestProxy(t *testing.T) {
	for target, want := range map[string]bool{
		"http://consul:8500": false, "http://localhost:8500": false, "http://127.0.0.1:8500": false, "http://[::1]:8500": false,
		"http://consul.example:8500": true, "http://10.0.0.1:8500": true, "http://consul.inside.example:8500": false,
	} {
		r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, target, nil)
		if err != nil {
			t.Fatal(err)
		}
		if through, err := consul.Proxy(r); err != nil || (through != nil) != want {
			t.Errorf("Proxy(%s) = %v, %v, want a proxy: %t", target, through, err, want)
		}
	}
}

// Every logged outage is followed by a message that ends it. That message says "again"
// only if the operation had succeeded before.
func TestOutage_LogsRecovery(t *testing.T) {
	inBubble(t, func(t *testing.T, b *fixture) {
		log := func(words string, want int) {
			t.Helper()
			if got := b.node.Log.Lines(words); got != want {
				t.Errorf("%d lines contain %q, want %d:\n%s", got, words, want, b.node.Log.String())
			}
		}
		b.Permit("", "key:write", "session:write")
		if err := b.store.Show(b.within(time.Second), storetest.Member()); err == nil {
			t.Error("Show without permission = nil, want an error")
		}
		testkit.Advance(time.Minute)
		log("failed to renew the service registration", 1)
		b.Permit("", "key:write", "session:write", "service:write")
		testkit.Advance(time.Minute)
		log("renewed the service registration\"", 1)
		log("again", 0)

		b.link.Cut()
		testkit.Advance(time.Minute)
		log("failed to renew the service registration", 2)
		b.Reset()
		b.link.Heal()
		other := cluster.Member{ID: "m-2", Address: storetest.Member().Address}
		if err := b.store.Show(b.within(time.Second), other); err != nil {
			t.Fatal(err)
		}
		log("renewed the service registration again", 1)

		if err := b.store.Announce(b.within(time.Second), "a", nil); err != nil {
			t.Fatal(err)
		}
		b.link.Cut()
		testkit.Advance(time.Minute)
		time.AfterFunc(time.Millisecond, b.link.Heal) // after Withdraw has ended the renewal that is in flight
		if err := b.store.Withdraw(b.within(time.Second)); err != nil {
			t.Fatal(err)
		}
		log("failed to renew the join request", 1)
		log("the join request is no longer needed", 1)
	})
}
