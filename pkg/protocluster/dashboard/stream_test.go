package dashboard_test

import (
	"bufio"
	"context"
	"net/http"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/dashboard"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// subscribe opens the event stream without reading it.
func (g *fixture) subscribe(ctx context.Context) *http.Response {
	g.t.Helper()
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://localhost/events", nil)
	if err != nil {
		g.t.Fatal(err)
	}
	response, err := g.httpClient().Do(r)
	if err != nil {
		g.t.Fatal(err)
	}
	return response
}

func TestStream_EndsWhenRunReturns(t *testing.T) {
	open(t, 1, func(g *fixture) {
		l := &browserState{dots: make(map[string][]uint64), names: make(map[string][]string)}
		var reading sync.WaitGroup
		reading.Go(func() { g.stream(g.t.Context(), l) })
		testkit.Advance(3 * time.Second)
		began := time.Now()
		g.end()
		reading.Wait() // deadlocks if the stream stays open
		if took := time.Since(began); took > time.Second || l.state.Cluster != "testkit" {
			t.Errorf("the stream ended after %v and named cluster %q, want no delay and testkit", took, l.state.Cluster)
		}
	})
}

func TestStream_EndsWhenClientDisconnects(t *testing.T) {
	open(t, 1, func(g *fixture) {
		for range 200 { // more than the viewer limit
			ctx, cancel := context.WithCancel(g.t.Context())
			response := g.subscribe(ctx)
			if response.StatusCode != http.StatusOK {
				t.Fatalf("status = %d, want 200; closed streams still count toward the limit", response.StatusCode)
			}
			cancel()
			_ = response.Body.Close()
			synctest.Wait()
			testkit.Advance(300 * time.Millisecond)
		}
	})
}

func TestStream_ClosesStalledClient(t *testing.T) {
	open(t, 3, func(g *fixture) {
		g.visit(population)
		response := g.subscribe(g.t.Context())
		defer response.Body.Close()
		for range 15 { // enough to fill the connection's buffers
			testkit.Advance(5 * time.Second)
			g.ask(user(1), secret)
		}
		l := g.observe() // other viewers are unaffected
		if l.state.Identities != population {
			t.Errorf("another viewer sees %+v, want all identities", l.state)
		}
		n := 0
		for lines := bufio.NewScanner(response.Body); lines.Scan() && n < 10_000; {
			n++
		}
		if n == 0 || n == 10_000 { // the stream was never closed
			t.Errorf("the unread stream had %d lines, want the server to have closed it", n)
		}
	})
}

func TestStream_LimitsViewers(t *testing.T) {
	open(t, 1, func(g *fixture) {
		for range 64 {
			if response := g.subscribe(g.t.Context()); response.StatusCode != http.StatusOK {
				t.Fatalf("status %d, want 200", response.StatusCode)
			} else {
				defer response.Body.Close()
			}
		}
		response := g.subscribe(g.t.Context())
		defer response.Body.Close()
		if response.StatusCode != http.StatusServiceUnavailable || response.Header.Get("Retry-After") == "" {
			t.Errorf("status = %d beyond the limit, want 503 with Retry-After", response.StatusCode)
		}
	})
}

// A browser that reconnects receives the full state again.
func TestStream_StartsWithFullState(t *testing.T) {
	open(t, 2, func(g *fixture) {
		g.visit(population)
		testkit.Advance(time.Minute)
		first, second := g.observe(), g.observe()
		if len(dotsOf(t, first)) != population || len(dotsOf(t, second)) != population || len(second.points) < 60 {
			t.Errorf("the second stream has %d dots and %d points, want all of them", len(dotsOf(t, second)), len(second.points))
		}
	})
}

func TestStream_SendsOnlyChanges(t *testing.T) {
	open(t, 3, func(g *fixture) {
		g.visit(population)
		ctx, cancel := context.WithTimeout(g.t.Context(), 41*time.Second)
		defer cancel()
		l := &browserState{dots: make(map[string][]uint64), names: make(map[string][]string)}
		g.stream(ctx, l)
		if perSecond := l.bytes / 41; perSecond > 8<<10 {
			t.Errorf("%d bytes per second for 3 idle members, want at most 8 KiB", perSecond)
		}
	})
}

func TestServe_ReturnsWhenTheListenerFails(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, err := testkit.NewNetwork().Host("page").Listen(t.Context(), ":80")
		if err != nil {
			t.Fatal(err)
		}
		_ = l.Close()
		page := unjoinedPage()
		if err := page.Serve(t.Context(), l); err == nil || !strings.HasPrefix(err.Error(), "dashboard: ") {
			t.Errorf("Serve = %v, want the listener's error", err)
		}
		var _ http.Handler = (*dashboard.Page)(nil)
	})
}
