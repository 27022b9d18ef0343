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
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/internal/viewstore"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// Reads must be consistent, or a deposed leader could serve stale data.
func TestStore_ReadsConsistently(t *testing.T) {
	inBubble(t, func(t *testing.T, b *fixture) {
		b.joiners()
		for _, r := range b.Requests("GET") {
			if !strings.Contains(r, "consistent") {
				t.Errorf("read request %s is not consistent", r)
			}
		}
	})
}

func TestStore_WaitBlocksInConsul(t *testing.T) {
	inBubble(t, func(t *testing.T, b *fixture) {
		r, err := b.store.Read(b.within(time.Second))
		if err != nil {
			t.Fatal(err)
		}
		begin, before := time.Now(), len(b.Requests())
		if err := b.store.Wait(b.Context(), r); err != nil {
			t.Fatal(err)
		}
		if took := time.Since(begin); took < 30*time.Second || took > time.Minute {
			t.Errorf("an idle Wait took %v, want between 30s and 1m", took)
		}
		if n := len(b.Requests()) - before; n != 3 {
			t.Errorf("a wait made %d requests, want 3: %v", n, b.Requests())
		}
	})
}

// Wait backs off while Consul returns errors.
func TestStore_WaitsArePaced(t *testing.T) {
	rows := []struct {
		name   string
		fault  func(b *fixture)
		atMost int // requests in ten seconds
	}{
		{"errors", func(b *fixture) { b.FailNext(1000000) }, 21},
		{"refusals", func(b *fixture) { b.Permit("other") }, 21},
		{"connection refused", func(b *fixture) { b.network.Kill("consul") }, 21},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			inBubble(t, func(t *testing.T, b *fixture) {
				row.fault(b)
				ctx := b.within(10 * time.Second)
				failures, total := 0, time.Now()
				for ctx.Err() == nil {
					if err := b.store.Wait(ctx, cluster.Record{}); err == nil && row.name != "refusals" {
						t.Fatal("Wait = nil, want an error")
					}
					failures++
				}
				if row.name == "refusals" {
					row.atMost = 1100 // the listing is empty and succeeds, so only the minimum interval applies
				}
				if failures > row.atMost {
					t.Errorf("%d waits failed within %v, want %d at most", failures, time.Since(total), row.atMost)
				}
			})
		})
	}
}

// Consul's index restarts from 1 when it loses its data.
func TestStore_IndexGoesBack(t *testing.T) {
	inBubble(t, func(t *testing.T, b *fixture) {
		for range 50 {
			b.SetValue("other", []byte("x"))
		}
		version, err := b.store.Write(b.within(time.Second), []byte("one"), 0)
		if err != nil {
			t.Fatal(err)
		}
		r, err := b.store.Read(b.within(time.Second))
		if err != nil {
			t.Fatal(err)
		}
		b.Reset()
		b.SetValue(viewKey, []byte("by somebody else"))
		if err := b.store.Wait(b.within(20*time.Second), r); err != nil {
			t.Errorf("Wait with the old record = %v, want nil", err)
		}
		if _, err := b.store.Write(b.within(time.Second), []byte("two"), version); !errors.Is(err, cluster.ErrConflict) {
			t.Errorf("Write with the old version = %v, want ErrConflict", err)
		}
		old := r
		if r, err = b.store.Read(b.within(time.Second)); err != nil || string(r.Data) != "by somebody else" || r.Revision >= old.Revision {
			t.Errorf("Read = %q at revision %d, %v, want the new record at a revision below %d", r.Data, r.Revision, err, old.Revision)
		}
		done := make(chan error, 1)
		go func() { done <- b.store.Wait(b.Context(), r) }()
		testkit.Advance(time.Second)
		b.SetValue(viewKey, []byte("again"))
		synctest.Wait()
		select {
		case err := <-done:
			if err != nil {
				t.Errorf("Wait = %v", err)
			}
		default:
			t.Error("Wait with the new index did not notice the next change")
			if err := <-done; err != nil {
				t.Errorf("Wait = %v", err)
			}
		}
	})
}

func TestStore_RestoredBackup(t *testing.T) {
	inBubble(t, func(t *testing.T, b *fixture) {
		one, err := b.store.Write(b.within(time.Second), []byte("one"), 0)
		if err != nil {
			t.Fatal(err)
		}
		restore := b.Snapshot()
		two, err := b.store.Write(b.within(time.Second), []byte("two"), one)
		if err != nil {
			t.Fatal(err)
		}
		restore()
		if _, err := b.store.Write(b.within(time.Second), []byte("three"), two); !errors.Is(err, cluster.ErrConflict) {
			t.Errorf("Write with a version newer than the backup = %v, want ErrConflict", err)
		}
		if three, err := b.store.Write(b.within(time.Second), []byte("three"), one); err != nil || three <= two {
			t.Errorf("Write with the restored version = %d, %v, want more than %d", three, err, two)
		}
	})
}

func TestStore_PrefixesDoNotMix(t *testing.T) {
	inBubble(t, func(t *testing.T, b *fixture) {
		other := open(t, b.node, consul.WithAddress("consul:8500"), consul.WithPrefix("a/b"))
		defer other.Close(t.Context())
		if _, err := other.Write(b.within(time.Second), []byte("theirs"), 0); err != nil {
			t.Fatal(err)
		}
		if r, err := b.store.Read(b.within(time.Second)); err != nil || r.Data != nil {
			t.Errorf("Read = %q, %v, want nothing", r.Data, err)
		}
		if got := string(b.Value("a/b/shop/view")); got != "theirs" {
			t.Errorf("the key below the prefix holds %q, want %q", got, "theirs")
		}
	})
}

// The store ignores unrelated keys under its prefix.
func TestStore_ForeignKeys(t *testing.T) {
	inBubble(t, func(t *testing.T, b *fixture) {
		for _, key := range []string{"", "view/", "views", "join", "join/", "x/view"} {
			b.SetValue(folder+key, []byte("foreign"))
		}
		r, err := b.store.Read(b.within(time.Second))
		if err != nil || r.Data != nil || len(r.Joiners) != 0 {
			t.Errorf("Read = %+v, %v, want nothing", r, err)
		}
	})
}

func TestStore_NotConsul(t *testing.T) {
	rows := []struct {
		name   string
		answer func(w http.ResponseWriter, r *http.Request)
		want   string
	}{
		{"a web server's 404", http.NotFound, "the response is not from Consul"},
		{"a web page", func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("X-Consul-Index", "7")
			_, _ = w.Write([]byte("<html>"))
		}, "the response is not from Consul"},
		{"unexpected JSON", func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write([]byte(`{"a":1}`)) }, "the response is not from Consul"},
		{"a proxy's error", func(w http.ResponseWriter, _ *http.Request) {
			http.Error(w, "bad gateway", http.StatusBadGateway)
		}, "consul:8500 returned status 502: bad gateway"},
		{"a conflict without errors", func(w http.ResponseWriter, _ *http.Request) {
			http.Error(w, "{}", http.StatusConflict)
		}, "consul:8500"},
		{"a truncated response", func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Length", "100")
			_, _ = w.Write([]byte(`[{"Key":`))
		}, "consul:8500"},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				network := testkit.NewNetwork()
				serveWith(t, network, http.HandlerFunc(row.answer))
				store := open(t, storetest.Node{Name: "shop", Over: network.Host("node"), Log: new(storetest.Journal)}, consul.WithAddress("consul:8500"))
				calls := map[string]error{}
				_, calls["Read"] = store.Read(t.Context())
				_, calls["Write"] = store.Write(t.Context(), nil, 0)
				calls["Wait"] = store.Wait(t.Context(), cluster.Record{})
				calls["Announce"] = store.Announce(t.Context(), "a", nil)
				for name, err := range calls {
					if err == nil || errors.Is(err, cluster.ErrConflict) || name == "Read" && !strings.Contains(err.Error(), row.want) {
						t.Errorf("%s = %v, want an error with %q", name, err, row.want)
					}
				}
				if err := store.Close(t.Context()); err != nil {
					t.Errorf("Close = %v", err)
				}
			})
		})
	}
}

func TestStore_TooLarge(t *testing.T) {
	inBubble(t, func(t *testing.T, b *fixture) {
		_, err := b.store.Write(b.within(time.Second), make([]byte, 600<<10), 0)
		if !errors.Is(err, viewstore.ErrTooLarge) || errors.Is(err, cluster.ErrConflict) {
			t.Fatalf("Write of 600 KiB = %v, want ErrTooLarge", err)
		}
		for _, want := range []string{viewKey, "consul:8500", "too large", "kv_max_value_size", "txn_max_req_len", "this agent and the servers"} {
			if !strings.Contains(err.Error(), want) {
				t.Errorf("Write of 600 KiB = %v, want it to contain %q", err, want)
			}
		}
	})
}

func TestStore_Unreachable(t *testing.T) {
	inBubble(t, func(t *testing.T, b *fixture) {
		b.network.Kill("consul")
		_, err := b.store.Read(b.within(time.Second))
		want := "consul: read protocluster/shop/: no answer from consul:8500 (is Consul listening there? see WithAddress and CONSUL_HTTP_ADDR): "
		if err == nil || !strings.HasPrefix(err.Error(), want) || !strings.HasSuffix(err.Error(), "connection refused") {
			t.Errorf("Read = %v, want %s…connection refused", err, want)
		}
		b.link.Cut()
		defer b.link.Heal()
		_, err = b.store.Read(b.within(time.Second))
		if !errors.Is(err, context.DeadlineExceeded) || !strings.Contains(err.Error(), "no answer from consul:8500") {
			t.Errorf("Read = %v, want DeadlineExceeded and the address", err)
		}
	})
}

// Close stops all goroutines even if Consul is unreachable. The bubble fails on a leak.
func TestClose_WithoutConsul(t *testing.T) {
	inBubble(t, func(t *testing.T, b *fixture) {
		if err := errors.Join(b.store.Announce(b.within(time.Second), "a", nil), b.store.Show(b.within(time.Second), storetest.Member())); err != nil {
			t.Fatal(err)
		}
		waited := make(chan error, 1)
		ctx, cancel := context.WithCancel(t.Context())
		go func() { waited <- b.store.Wait(ctx, cluster.Record{Revision: 1000}) }()
		testkit.Advance(time.Second)
		b.link.Cut()
		testkit.Advance(12 * time.Second) // let some renewals fail
		cancel()
		if err := <-waited; !errors.Is(err, context.Canceled) {
			t.Errorf("Wait = %v, want context.Canceled", err)
		}
		begin, requests := time.Now(), len(b.Requests())
		if err := b.store.Close(b.within(time.Second)); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("Close = %v, want DeadlineExceeded", err)
		}
		if took := time.Since(begin); took > time.Second {
			t.Errorf("Close took %v, want a second at most", took)
		}
		testkit.Advance(time.Hour)
		b.link.Heal()
		testkit.Advance(time.Hour)
		if n := len(b.Requests()) - requests; n > 0 {
			t.Errorf("%d requests after Close: %q", n, b.Requests()[requests:])
		}
	})
}

func TestStore_SlowLookups(t *testing.T) {
	inBubble(t, func(t *testing.T, b *fixture) {
		storetest.TestSlowLookups(t, b.node, func(n storetest.Node) cluster.Store {
			return open(t, n, consul.WithAddress("consul:8500"))
		})
	})
}
