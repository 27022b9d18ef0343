//go:build integration

package main

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/internal/release"
	"github.com/protocluster/workshop/internal/ports"
)

// This test needs a limit on open files of 16,384.
func TestViewers_TenThousand(t *testing.T) {
	current := buildService(t, checkout, "show")
	testViewers(t, 10_000, current, current)
}

func TestViewers_MixedVersions(t *testing.T) {
	released := buildService(t, release.Latest(t, checkout), "show")
	testViewers(t, 300, released, buildService(t, checkout, "show"), released)
}

// testViewers starts three members with the first program, and deploys each of the others in turn. All viewers watch one grain.
func testViewers(t *testing.T, viewers int, first string, deploys ...string) {
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
	var callers sync.WaitGroup
	defer callers.Wait()
	defer cancel()
	a := &audience{t: t, store: filepath.Join(t.TempDir(), "show.db"), ports: ports.Reserve(t, 3), seen: make([]atomic.Int32, viewers)}
	for i := range a.members {
		a.start(ctx, i, first)
	}
	a.publish(ctx)
	for i := range viewers {
		callers.Go(func() { a.view(ctx, i) })
	}
	a.await("connecting")
	callers.Go(func() { a.callOthers(ctx) })
	opened := a.opened.Load()
	a.publish(ctx)
	a.await("an update")
	assert.Equal(t, opened, a.opened.Load(), "the update has interrupted streams")
	for _, program := range deploys {
		for i := range a.members {
			a.calling.Lock()
			a.ready = (i + 1) % len(a.members)
			a.calling.Unlock()
			a.publish(ctx) // it is still on its way when the member stops
			a.members[i].Stop(ctx)
			require.NoError(t, a.members[i].Wait())
			a.start(ctx, i, program)
			a.await("an update during a replacement")
			a.publish(ctx)
			a.await("the next update")
		}
	}
}

// An audience is the members of testdata/show and their callers.
type audience struct {
	t       *testing.T
	store   string
	ports   []int
	members [3]*process

	latest    int32 // the number of the last update
	published time.Time
	seen      []atomic.Int32 // the number of each viewer's last update
	opened    atomic.Int64   // attempts to open a stream

	calling sync.RWMutex // held for reading during a call
	ready   int          // the member that gets the calls, as if from a load balancer
}

func (a *audience) start(ctx context.Context, i int, program string) {
	a.members[i] = launch(a.t, fmt.Sprint("member ", i), program, "-provider=database", "-store", a.store,
		"-api", fmt.Sprint("127.0.0.1:", a.ports[i]))
	a.members[i].awaitLog(ctx, "up")
}

func (a *audience) post(ctx context.Context, member int, show, method, body string) (*http.Response, error) {
	url := fmt.Sprintf("http://127.0.0.1:%d/boxoffice.Show/%s", a.ports[member], method)
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, url, strings.NewReader(body))
	if err != nil {
		return nil, err
	}
	r.Header = http.Header{"Content-Type": {"application/json"}, "Grain-Identity": {show}}
	return http.DefaultClient.Do(r)
}

// book makes one call with the default timeout, and doesn't retry it.
func (a *audience) book(ctx context.Context, show string, seat int32) error {
	a.calling.RLock()
	defer a.calling.RUnlock()
	response, err := a.post(ctx, a.ready, show, "Book", fmt.Sprintf(`{"seat":%d}`, seat))
	if err != nil {
		return err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("book %s: %s: %s", show, response.Status, body)
	}
	return err
}

func (a *audience) publish(ctx context.Context) {
	a.latest++
	a.published = time.Now()
	require.NoError(a.t, a.book(ctx, "hamlet", a.latest))
}

// await waits until every viewer has the latest update.
func (a *audience) await(what string) {
	require.EventuallyWithT(a.t, func(c *assert.CollectT) {
		behind := 0
		for i := range a.seen {
			if a.seen[i].Load() != a.latest {
				behind++
			}
		}
		assert.Zero(c, behind, "viewers without the update")
	}, 2*time.Minute, 20*time.Millisecond, what)
	a.t.Logf("%s took %v; %d streams opened so far", what, time.Since(a.published).Round(time.Millisecond), a.opened.Load())
}

// view follows the show until ctx is done. Like grain.js, it tries the members in turn, after a pause that grows with their streams.
func (a *audience) view(ctx context.Context, viewer int) {
	spread := time.Duration(len(a.seen)/len(a.ports)) * time.Millisecond
	for member := viewer; pause(ctx, rand.N(spread)); member++ { //nolint:gosec // jitter
		a.opened.Add(1)
		response, err := a.post(ctx, member%len(a.ports), "hamlet", "Watch", "{}")
		if err != nil {
			continue
		}
		for lines := bufio.NewScanner(response.Body); lines.Scan(); {
			var number int32
			_, err := fmt.Fscanf(bytes.NewReader(lines.Bytes()), `{"result":{"taken":[{"number":%d`, &number)
			if err == nil && len(lines.Bytes()) > 20_000 {
				a.seen[viewer].Store(number)
			}
		}
		_ = response.Body.Close()
	}
}

// callOthers changes other grains until ctx is done. Every call must succeed.
func (a *audience) callOthers(ctx context.Context) {
	var calls int32
	var slowest time.Duration
	for ; pause(ctx, 10*time.Millisecond); calls++ {
		began := time.Now()
		if err := a.book(ctx, fmt.Sprint(calls%30), calls); ctx.Err() == nil {
			assert.NoError(a.t, err)
		}
		slowest = max(slowest, time.Since(began))
	}
	assert.NotZero(a.t, calls)
	a.t.Logf("the slowest of %d other calls took %v", calls, slowest)
}

// pause waits for d, and reports false if ctx is done first.
func pause(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}
