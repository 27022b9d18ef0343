//go:build integration

package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/internal/release"
	"github.com/protocluster/workshop/internal/ports"
)

// Each version must continue the schedules that the other has stored, also while their calls fail.
func TestService_SchedulesSurviveAnUpdateAndARollback(t *testing.T) {
	programs := map[string]string{
		"old": buildService(t, release.Latest(t, checkout), "schedule"),
		"new": buildService(t, checkout, "schedule"),
	}
	for name, keep := range map[string]bool{"Durable": false, "Keep": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel() // most of the time is spent waiting
			dir := t.TempDir()
			testSchedules(&scheduleCluster{t: t, programs: programs, keep: keep, ports: ports.Reserve(t, 2),
				store: filepath.Join(dir, "schedule.db"), outage: filepath.Join(dir, "outage")})
		})
	}
}

func testSchedules(c *scheduleCluster) {
	t := c.t
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	for i := range c.members {
		c.replace(ctx, i, "old")
	}
	for range 2 {
		for _, p := range []schedulePlan{{}, {OnStart: true}, {Fails: true}, {OnStart: true, Fails: true}} {
			p.Every = time.Second
			require.NoError(t, c.begin(ctx, p))
		}
	}
	c.awaitCalls(ctx, anyPlan)

	stopLoad := c.startLoad(ctx)
	defer stopLoad()
	for _, version := range []string{"new", "old", "new"} {
		c.beginOutage(ctx)
		for i := range c.members {
			c.replace(ctx, i, version)
			c.activateEarliest(ctx)
			c.awaitCalls(ctx, func(p schedulePlan) bool { return !p.Fails })
		}
		c.endOutage()
		c.awaitCalls(ctx, anyPlan)
	}
	stopLoad()
	c.awaitCalls(ctx, anyPlan)

	histories := c.histories(ctx, t)
	for _, p := range c.plansSoFar() {
		checkHistory(t, p, histories[p.wallet()])
	}
	t.Logf("checked %d schedules", len(histories))
}

// checkHistory checks that every call was for a time of the schedule, and that no time had two calls.
func checkHistory(t *testing.T, p schedulePlan, h scheduleHistory) {
	t.Helper()
	for _, call := range h.Calls {
		offset := time.Duration(call-p.First) * time.Millisecond
		assert.True(t, offset >= 0 && offset%p.Every == 0, "%s has a call for %d, which is not one of its times", p.wallet(), call)
	}

	distinct := slices.Compact(slices.Sorted(slices.Values(h.Calls)))
	assert.Len(t, h.Calls, len(distinct), "%s has repeated calls", p.wallet())
}

// A schedulePlan is a plan of testdata/schedule.
type schedulePlan struct {
	Number         int // makes the wallet's identity unique
	First          int64
	Every          time.Duration
	OnStart, Fails bool
}

func anyPlan(schedulePlan) bool { return true }

// wallet returns the identity of the wallet that follows p.
func (p schedulePlan) wallet() string {
	text, _ := json.Marshal(p) // never fails
	return string(text)
}

// path returns the path of the request that activates p's wallet, and sets its schedule unless OnStart does.
func (p schedulePlan) path() string { return "/begin?wallet=" + url.QueryEscape(p.wallet()) }

// A scheduleHistory is a history of testdata/schedule.
type scheduleHistory struct{ Calls []int64 }

// A scheduleCluster is two members that run testdata/schedule.
type scheduleCluster struct {
	t             *testing.T
	programs      map[string]string // by version
	keep          bool
	store, outage string
	ports         []int
	members       [2]*process

	mu    sync.Mutex     // held during a request that begins a schedule
	ready int            // the member that gets the requests, as if from a load balancer
	plans []schedulePlan // of the schedules that have begun
}

// replace starts or replaces member i.
func (c *scheduleCluster) replace(ctx context.Context, i int, version string) {
	c.t.Helper()
	c.mu.Lock()
	c.ready = 1 - i
	c.mu.Unlock()

	if c.members[i] != nil {
		c.members[i].Stop(ctx)
	}
	c.members[i] = launch(c.t, fmt.Sprint(version, i), c.programs[version], "-provider=database", "-store", c.store,
		"-api", fmt.Sprint("127.0.0.1:", c.ports[i]), "-outage", c.outage, fmt.Sprint("-keep=", c.keep))
	c.members[i].awaitLog(ctx, "up")
}

// post sends a request to the ready member. The caller must hold mu, or be the goroutine that calls replace.
func (c *scheduleCluster) post(ctx context.Context, path string) ([]byte, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, fmt.Sprintf("http://127.0.0.1:%d%s", c.ports[c.ready], path), nil)
	if err != nil {
		return nil, err
	}
	request.Close = true // the member may be replaced before the next request
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()

	body, err := io.ReadAll(response.Body)
	if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("%s: %s: %s", path, response.Status, body)
	}
	return body, err
}

// begin gives a new wallet the schedule p, with its first time a second from now.
func (c *scheduleCluster) begin(ctx context.Context, p schedulePlan) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	p.Number = len(c.plans)
	p.First = time.Now().Add(time.Second).UnixMilli()
	if _, err := c.post(ctx, p.path()); err != nil {
		return err
	}
	c.plans = append(c.plans, p)
	return nil
}

// activateEarliest activates some wallets that set their schedules in OnStart. Nothing else would activate an hourly one
// after its call.
func (c *scheduleCluster) activateEarliest(ctx context.Context) {
	c.t.Helper()
	plans := c.plansSoFar()
	for _, p := range plans[:min(40, len(plans))] {
		if p.OnStart {
			_, err := c.post(ctx, p.path())
			require.NoError(c.t, err)
		}
	}
}

func (c *scheduleCluster) plansSoFar() []schedulePlan {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.plans)
}

// startLoad begins hourly schedules until stop is called, so that some come due at every stage of a replacement. They show
// whether a time is skipped. A frequent schedule cannot, because times that are overdue together get one call.
func (c *scheduleCluster) startLoad(ctx context.Context) (stop func()) {
	stopped := make(chan struct{})
	var load sync.WaitGroup
	load.Go(func() {
		for n := 0; ; n++ {
			select {
			case <-stopped:
				return
			case <-time.After(50 * time.Millisecond):
			}
			if !assert.NoError(c.t, c.begin(ctx, schedulePlan{Every: time.Hour, OnStart: n%2 == 0})) {
				return
			}
		}
	})
	return sync.OnceFunc(func() {
		close(stopped)
		load.Wait()
	})
}

// beginOutage makes calls fail, and waits until they have. Some are the only calls of new hourly schedules.
func (c *scheduleCluster) beginOutage(ctx context.Context) {
	c.t.Helper()
	require.NoError(c.t, os.Mkdir(c.outage, 0o700))
	for _, onStart := range []bool{false, true} {
		require.NoError(c.t, c.begin(ctx, schedulePlan{Every: time.Hour, OnStart: onStart, Fails: true}))
	}

	histories := c.histories(ctx, c.t)
	for _, p := range c.plansSoFar() {
		if done := p.Every == time.Hour && len(histories[p.wallet()].Calls) > 0; p.Fails && !done {
			require.EventuallyWithT(c.t, func(t *assert.CollectT) {
				assert.FileExists(t, filepath.Join(c.outage, p.wallet()), "no call has failed")
			}, time.Minute, 50*time.Millisecond)
		}
	}
}

func (c *scheduleCluster) endOutage() {
	c.t.Helper()
	// Removing the directory could fail, because the members write to it.
	require.NoError(c.t, os.Rename(c.outage, filepath.Join(c.t.TempDir(), "outage")))
}

// awaitCalls waits until the selected schedules have had a call: an hourly one for its first time, and a frequent one for a
// time that is still ahead.
func (c *scheduleCluster) awaitCalls(ctx context.Context, selected func(schedulePlan) bool) {
	c.t.Helper()
	plans := c.plansSoFar()
	now := time.Now().UnixMilli()
	require.EventuallyWithT(c.t, func(t *assert.CollectT) {
		histories := c.histories(ctx, t)
		for _, p := range plans {
			switch calls := histories[p.wallet()].Calls; {
			case !selected(p):
			case p.Every == time.Hour:
				assert.Contains(t, calls, p.First, "%s has missed its first time", p.wallet())
			default:
				assert.True(t, slices.ContainsFunc(calls, func(call int64) bool { return call > now }), "%s has stopped: %v", p.wallet(), calls)
			}
		}
	}, 2*time.Minute, 250*time.Millisecond)
}

// histories returns the stored histories by wallet.
func (c *scheduleCluster) histories(ctx context.Context, t require.TestingT) (histories map[string]scheduleHistory) {
	body, err := c.post(ctx, "/histories")
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(body, &histories))
	return histories
}
