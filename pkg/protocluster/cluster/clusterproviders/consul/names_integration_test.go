//go:build integration

package consul_test

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/consul"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/consul/consultest"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/internal/storetest"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
)

// refusesNames starts a proxy for agent that rejects unusual key names in paths.
func refusesNames(t *testing.T, agent *consultest.Agent) *httptest.Server {
	t.Helper()
	target, err := url.Parse("http://" + agent.Address)
	if err != nil {
		t.Fatal(err)
	}
	odd, through := regexp.MustCompile(`[^a-zA-Z0-9,_./\-?&=]`), httputil.NewSingleHostReverseProxy(target)
	strictNames := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasPrefix(r.URL.Path, "/v1/kv/") && odd.MatchString(r.URL.Path) {
			http.Error(w, "invalid key name", http.StatusInternalServerError)
			return
		}
		through.ServeHTTP(w, r)
	}))
	t.Cleanup(strictNames.Close)
	return strictNames
}

// Two members of a cluster with an escaped name share data on a real Consul, although one
// of their agents rejects that name in paths.
func TestLive_NamesThatConsulRefuses(t *testing.T) {
	agent := consultest.Start(t, consultest.Config{})
	strictNames := refusesNames(t, agent)
	n := storetest.Node{Name: "my shop", Over: remote.TCP{}, Log: new(storetest.Journal)}
	one, other := open(t, n, consul.WithAddress(agent.Address)), open(t, n, consul.WithAddress(strictNames.URL))
	defer one.Close(t.Context())
	defer other.Close(t.Context())

	version, err := one.Write(t.Context(), []byte("by one"), 0)
	if err != nil {
		t.Fatal(err)
	}
	if err := one.Announce(t.Context(), "a", []byte("a")); err != nil {
		t.Fatal(err)
	}
	if err := other.Announce(t.Context(), "b", []byte("b")); err != nil {
		t.Fatal(err)
	}
	if err := open(t, n, consul.WithAddress(strictNames.URL)).Announce(t.Context(), "a", nil); err == nil {
		t.Error("Announce of an ID that another session holds = nil, want an error")
	}
	for name, store := range map[string]cluster.Store{"one": one, "other": other} {
		r, err := store.Read(t.Context())
		if err != nil || string(r.Data) != "by one" || r.Version != version || len(r.Joiners) != 2 {
			t.Errorf("%s reads %+v, %v", name, r, err)
		}
	}
	r, err := one.Read(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	waited := make(chan error, 1)
	go func() { waited <- one.Wait(t.Context(), r) }()
	if _, err := other.Write(t.Context(), []byte("by other"), version); err != nil {
		t.Errorf("Write = %v", err)
	}
	select {
	case err := <-waited:
		if err != nil {
			t.Errorf("Wait = %v", err)
		}
	case <-time.After(10 * time.Second):
		t.Error("Wait did not notice the other store's write")
	}
}

// The suggested ACL rule is also sufficient with an agent that rejects the name.
func TestLive_RulesForNamesThatConsulRefuses(t *testing.T) {
	agent := guarded(t, false)
	strictNames := refusesNames(t, agent)
	n := storetest.Node{Name: "my shop", Over: remote.TCP{}, Log: new(storetest.Journal)}
	owner := open(t, n, consul.WithAddress(agent.Address), consul.WithToken(root))
	defer owner.Close(t.Context())
	for _, data := range []string{"", "one"} {
		if data != "" {
			if _, err := owner.Write(t.Context(), []byte(data), 0); err != nil {
				t.Fatal(err)
			}
		}
		other := `key_prefix "protocluster/stock/" { policy = "write" }`
		_, err := open(t, n, consul.WithAddress(strictNames.URL), consul.WithToken(token(t, agent, other))).Read(t.Context())
		denied, ok := errors.AsType[*consul.PermissionError](err)
		if !ok {
			t.Fatalf("Read of %q = %v, want a PermissionError", data, err)
		}
		r, err := open(t, n, consul.WithAddress(strictNames.URL), consul.WithToken(token(t, agent, denied.Rule))).Read(t.Context())
		if err != nil || string(r.Data) != data {
			t.Errorf("Read with %s = %+v, %v, want %q", denied.Rule, r, err, data)
		}
	}
}
