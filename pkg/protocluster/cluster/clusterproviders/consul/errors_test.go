package consul_test

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/consul"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/internal/storetest"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// calls returns the store calls that Consul can deny, with the rule that each needs.
func calls(s cluster.Store) []struct {
	name, rule string
	call       func(ctx context.Context) error
} {
	const keys, sessions = `key_prefix "protocluster/shop/" { policy = "write" }`, `session_prefix "" { policy = "write" }`
	return []struct {
		name, rule string
		call       func(ctx context.Context) error
	}{
		{"Read", keys, func(ctx context.Context) error { _, err := s.Read(ctx); return err }},
		{"Write", keys, func(ctx context.Context) error { _, err := s.Write(ctx, nil, 0); return err }},
		{"Announce", sessions, func(ctx context.Context) error { return s.Announce(ctx, "a", nil) }},
		{"Show", `service "shop-protocluster" { policy = "write" }`, func(ctx context.Context) error { return s.Show(ctx, storetest.Member()) }},
	}
}

func TestPermissionError(t *testing.T) {
	inBubble(t, func(t *testing.T, b *fixture) {
		b.Permit("")
		for _, c := range calls(b.store) {
			err := c.call(b.within(time.Second))
			denied, ok := errors.AsType[*consul.PermissionError](err)
			if !ok || denied.Rule != c.rule || denied.Address != "consul:8500" || !strings.Contains(err.Error(), c.rule) {
				t.Errorf("%s without permission = %v, want a PermissionError with the rule %s", c.name, err, c.rule)
			}
		}
		b.Permit("", "key:read", "session:write")
		if _, err := b.store.Read(b.within(time.Second)); err != nil {
			t.Errorf("Read with read permission = %v", err)
		}
		err := b.store.Announce(b.within(time.Second), "a", nil)
		if denied, ok := errors.AsType[*consul.PermissionError](err); !ok || !strings.HasPrefix(denied.Rule, "key_prefix") {
			t.Errorf("Announce with only session permission = %v, want the key rule", err)
		}
		b.Permit("", "key:write", "session:write", "service:write")
	})
}

// A client needs only read permission.
func TestPermissionError_Client(t *testing.T) {
	inBubble(t, func(t *testing.T, b *fixture) {
		b.Permit("")
		b.node.IsClient = true
		store := open(t, b.node, consul.WithAddress("consul:8500"))
		defer store.Close(t.Context())
		want := `key_prefix "protocluster/shop/" { policy = "read" }`
		if _, err := store.Read(b.within(time.Second)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Read by a client = %v, want the rule %s", err, want)
		}
	})
}

func TestPermissionError_UnknownToken(t *testing.T) {
	inBubble(t, func(t *testing.T, b *fixture) {
		b.Permit("known", "key:write", "session:write", "service:write")
		for _, c := range calls(b.store) {
			err := c.call(b.within(time.Second))
			if _, ok := errors.AsType[*consul.PermissionError](err); !ok || !strings.Contains(err.Error(), "does not recognize the token") ||
				!strings.Contains(err.Error(), "CONSUL_HTTP_TOKEN") || strings.Contains(err.Error(), "nonsense") {
				t.Errorf("%s with an unknown token = %v, want the cause and how to set a token", c.name, err)
			}
			if !errors.Is(err, wire.ErrUnknownToken) {
				t.Errorf("%s with an unknown token = %v, which a join would not retry", c.name, err)
			}
		}
		b.Permit("nonsense", "session:write", "service:write")
	}, consul.WithToken("nonsense"))
}

// Every call reports the agent's address and the server's error.
func TestStore_ServerErrors(t *testing.T) {
	inBubble(t, func(t *testing.T, b *fixture) {
		for _, c := range calls(b.store) {
			b.FailNext(1)
			err := c.call(b.within(time.Second))
			if want := "consul:8500 returned status 500: rpc error making call: No cluster leader"; err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%s = %v, want it to contain %q", c.name, err, want)
			}
			if _, ok := errors.AsType[*consul.PermissionError](err); ok {
				t.Errorf("%s = %T", c.name, err)
			}
		}
	})
}

func TestProvider_RunRejectsForeignNode(t *testing.T) {
	err := consul.New().Run(t.Context(), storetest.Node{Name: "shop"})
	if err == nil || !strings.Contains(err.Error(), "the Node that was passed to Run") {
		t.Errorf("Run with a foreign node = %v, want an error explaining which node is required", err)
	}
}

func TestPermissionError_MatchesErrDenied(t *testing.T) {
	if err := error(&consul.PermissionError{Err: errors.New("no")}); !errors.Is(err, cluster.ErrDenied) {
		t.Errorf("%v does not match cluster.ErrDenied", err)
	}
}

// A join gives up when it is denied, so it must not take this answer for a denial.
func TestPermissionError_NotWhileThePrimaryDatacenterIsDown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := testkit.NewNetwork()
		serveWith(t, network, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			http.Error(w, "Permission denied: token with AccessorID 'primary-dc-down' lacks permission 'key:read'", http.StatusForbidden)
		}))
		store := open(t, storetest.Node{Name: "shop", Over: network.Host("node"), Log: new(storetest.Journal)}, consul.WithAddress("consul:8500"))
		defer store.Close(t.Context())

		for _, c := range calls(store) {
			err := c.call(t.Context())
			if err == nil || errors.Is(err, cluster.ErrDenied) || !strings.Contains(err.Error(), "primary datacenter") {
				t.Errorf("%s = %v, want an outage that names the primary datacenter", c.name, err)
			}
		}
	})
}
