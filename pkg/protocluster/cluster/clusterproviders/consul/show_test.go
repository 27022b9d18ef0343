package consul_test

import (
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/consul"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/consul/consultest"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/internal/storetest"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

var registration = consultest.Service{
	ID: "shop-m-1", Name: "shop-protocluster", Address: "10.0.0.1", Port: 8090, Tags: []string{"cart", "user"},
	Meta: map[string]string{"member": "m-1", "status": "up"}, Output: "up, hosts 2 kinds", Passing: true,
}

func (b *fixture) shows(want ...consultest.Service) {
	b.Helper()
	if got := b.Services(); len(got) != len(want) || len(want) > 0 && !reflect.DeepEqual(got, want) {
		b.Errorf("services = %+v, want %+v", got, want)
	}
}

func TestShow(t *testing.T) {
	inBubble(t, func(t *testing.T, b *fixture) {
		if err := b.store.Show(b.within(time.Second), storetest.Member()); err != nil {
			t.Fatal(err)
		}
		for range 60 {
			testkit.Advance(10 * time.Second)
			b.shows(registration)
		}
		leaving := storetest.Member()
		leaving.Status = cluster.Leaving
		if err := b.store.Show(b.within(time.Second), leaving); err != nil {
			t.Fatal(err)
		}
		testkit.Advance(10 * time.Second)
		changed := registration
		changed.Meta, changed.Output = map[string]string{"member": "m-1", "status": "leaving"}, "leaving, hosts 2 kinds"
		b.shows(changed)
		b.close()
		b.shows()
		testkit.Advance(time.Hour) // it must not be registered again
		b.shows()
	})
}

// A crashed member's service is eventually deregistered.
func TestShow_Crash(t *testing.T) {
	inBubble(t, func(t *testing.T, b *fixture) {
		if err := b.store.Show(b.within(time.Second), storetest.Member()); err != nil {
			t.Fatal(err)
		}
		testkit.Advance(6 * time.Second)
		b.link.Cut()
		testkit.Advance(16 * time.Second)
		critical := registration
		critical.Passing = false
		b.shows(critical)
		testkit.Advance(time.Minute)
		b.shows()
		b.link.Heal()
		testkit.Advance(11 * time.Second)
		b.shows(registration)
	})
}

func TestShow_ReregistersLostService(t *testing.T) {
	inBubble(t, func(t *testing.T, b *fixture) {
		if err := b.store.Show(b.within(time.Second), storetest.Member()); err != nil {
			t.Fatal(err)
		}
		for range 3 {
			b.DropServices()
			testkit.Advance(11 * time.Second)
			b.shows(registration)
		}
		if got := b.node.Log.Lines("failed to renew the service registration"); got != 0 {
			t.Errorf("%d warnings, want none for an automatic recovery", got)
		}
		b.DropServices()
		b.close() // deregisters a service that is already gone
		testkit.Advance(time.Minute)
		b.shows()
	})
}

// A failed registration is retried with backoff.
func TestShow_FailsAtFirst(t *testing.T) {
	inBubble(t, func(t *testing.T, b *fixture) {
		b.Permit("", "key:write")
		err := b.store.Show(b.within(time.Second), storetest.Member())
		if err == nil || !strings.Contains(err.Error(), `service "shop-protocluster" { policy = "write" }`) {
			t.Errorf("Show without permission = %v, want the missing rule", err)
		}
		testkit.Advance(10 * time.Minute)
		if got := len(b.Requests("PUT", "service/register")) / 2; got < 10 || got > 300 { // each attempt tries two names
			t.Errorf("%d attempts in 10 minutes, want between 10 and 300", got)
		}
		if got := b.node.Log.Lines("failed to renew the service registration"); got != 1 {
			t.Errorf("%d warnings, want 1:\n%s", got, b.node.Log.String())
		}
		b.Permit("", "key:write", "service:write")
		testkit.Advance(12 * time.Second)
		b.shows(registration)
	})
}

// An agent updates the catalog with the token that registered the service, which is about to be revoked.
func TestShow_ReregistersWithARotatedToken(t *testing.T) {
	path := filepath.Join(t.TempDir(), "token")
	require.NoError(t, os.WriteFile(path, []byte("one"), 0o600))
	inBubble(t, func(t *testing.T, b *fixture) {
		b.Permit("one", "service:write")
		b.Permit("two", "service:write")
		require.NoError(t, b.store.Show(b.within(time.Second), storetest.Member()))
		testkit.Advance(time.Minute)

		require.NoError(t, os.WriteFile(path, []byte("two"), 0o600))
		testkit.Advance(time.Minute)
		if got := len(b.Requests("service/register")); got != 2 {
			t.Errorf("registered %d times, want once with each token", got)
		}
		b.shows(registration)
	}, consul.WithTokenFile(path))
}

func TestShow_NewMemberID(t *testing.T) {
	inBubble(t, func(t *testing.T, b *fixture) {
		for _, id := range []string{"m-0", "m-1"} {
			m := storetest.Member()
			m.ID = id
			if err := b.store.Show(b.within(time.Second), m); err != nil {
				t.Fatal(err)
			}
		}
		testkit.Advance(6 * time.Second)
		b.shows(registration)
	})
}

func TestShow_OddNames(t *testing.T) {
	inBubble(t, func(t *testing.T, b *fixture) {
		odd := cluster.Member{ID: "a/b?c#d%2F ü", Address: "nonsense"}
		if err := b.store.Show(b.within(time.Second), odd); err != nil {
			t.Fatal(err)
		}
		testkit.Advance(10 * time.Minute)
		if got := len(b.Requests("service/register")); got != 1 {
			t.Errorf("registered %d times, want once", got)
		}
		b.close()
		b.shows()
	})
}
