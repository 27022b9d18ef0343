package consul_test

import (
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// With the default health check, a hiccup of the agent would end the session.
func TestAnnounce_HasNoHealthCheck(t *testing.T) {
	inBubble(t, func(t *testing.T, b *fixture) {
		if err := b.store.Announce(b.within(time.Second), "a", []byte("a joins")); err != nil {
			t.Fatal(err)
		}
		sessions := httptest.NewRecorder()
		b.ServeHTTP(sessions, httptest.NewRequest(http.MethodGet, "/v1/session/list", nil))
		if got := sessions.Body.String(); !strings.Contains(got, `"NodeChecks":[]`) {
			t.Errorf("sessions = %s, want one without checks", got)
		}
	})
}

func TestAnnounce_LockDelay(t *testing.T) {
	inBubble(t, func(t *testing.T, b *fixture) {
		if err := b.store.Announce(b.within(time.Second), "a", []byte("a joins")); err != nil {
			t.Fatal(err)
		}
		if got, want := b.LockDelays(), []time.Duration{time.Millisecond}; !slices.Equal(got, want) {
			t.Errorf("lock delays = %v, want %v", got, want)
		}
	})
}

// A lost announcement is restored within one renewal interval, whatever the cause.
func TestAnnounce_IsRestored(t *testing.T) {
	rows := []struct {
		name string
		lose func(b *fixture)
	}{
		{"the session is lost", func(b *fixture) { b.DropSessions() }},
		{"the key is deleted", func(b *fixture) { b.SetValue(folder+"join/a", nil) }},
		{"Consul loses its data", func(b *fixture) { b.Reset() }},
		{"a backup is restored", func(b *fixture) { b.SetValue(folder+"join/a", nil); b.DropSessions() }},
		{"Consul is down for a minute", func(b *fixture) {
			b.link.Cut()
			testkit.Advance(time.Minute)
			b.link.Heal()
		}},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			inBubble(t, func(t *testing.T, b *fixture) {
				if err := b.store.Announce(b.within(time.Second), "a", []byte("a joins")); err != nil {
					t.Fatal(err)
				}
				row.lose(b)
				testkit.Advance(11 * time.Second) // one timeout plus one interval
				if got, want := b.joiners(), []string{"a joins"}; !slices.Equal(got, want) {
					t.Errorf("joiners = %q, want %q", got, want)
				}
			})
		})
	}
}

func TestAnnounce_LogsEachOutageOnce(t *testing.T) {
	inBubble(t, func(t *testing.T, b *fixture) {
		if err := b.store.Announce(b.within(time.Second), "a", []byte("a joins")); err != nil {
			t.Fatal(err)
		}
		for range 2 {
			b.link.Cut()
			testkit.Advance(time.Minute)
			b.link.Heal()
			testkit.Advance(time.Minute)
		}
		if got := b.node.Log.Lines("failed to renew the join request"); got != 2 {
			t.Errorf("%d warnings for two outages, want 2:\n%s", got, b.node.Log.String())
		}
		if got := b.node.Log.Lines("renewed the join request again"); got != 2 {
			t.Errorf("%d recovery messages for two outages, want 2:\n%s", got, b.node.Log.String())
		}
	})
}

// A failed Announce must not take effect later.
func TestAnnounce_FailureHasNoEffect(t *testing.T) {
	inBubble(t, func(t *testing.T, b *fixture) {
		b.Permit("", "session:write", "key:read")
		if err := b.store.Announce(b.within(time.Second), "a", nil); err == nil {
			t.Error("Announce without write permission = nil, want an error")
		}
		b.Permit("", "session:write", "key:write")
		testkit.Advance(time.Minute)
		if got := b.joiners(); len(got) != 0 {
			t.Errorf("joiners = %q, want none", got)
		}
		if err := b.store.Announce(b.within(time.Second), "b", []byte("b joins")); err != nil {
			t.Errorf("Announce = %v", err)
		}
		if got := len(b.LockDelays()); got != 1 {
			t.Errorf("%d sessions, want 1: the first should be gone", got)
		}
	})
}

func TestAnnounce_WithdrawAgain(t *testing.T) {
	inBubble(t, func(t *testing.T, b *fixture) {
		if err := b.store.Announce(b.within(time.Second), "a", []byte("a joins")); err != nil {
			t.Fatal(err)
		}
		b.link.Cut()
		if err := b.store.Withdraw(b.within(time.Second)); err == nil {
			t.Error("Withdraw without Consul = nil, want an error")
		}
		b.link.Heal()
		if err := b.store.Withdraw(b.within(time.Second)); err != nil {
			t.Errorf("Withdraw again = %v", err)
		}
		if got := b.joiners(); len(got) != 0 {
			t.Errorf("joiners = %q, want none", got)
		}
	})
}
