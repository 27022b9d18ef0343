//go:build integration

package integration_test

import (
	"cmp"
	"fmt"
	"os"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/internal/soak"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
)

// figures collects the rows of a results table.
type figures struct {
	rows [][4]string
}

// row adds a row with the scenario, sample size, result and goal.
func (f *figures) row(t testing.TB, what, of, result, goal string) {
	t.Helper()
	f.rows = append(f.rows, [4]string{what, of, result, goal})
	t.Logf("%s (%s): %s; goal: %s", what, of, result, goal)
}

// TestMeasure measures failover and the cost of other faults. It fails if a
// guarantee is violated, but not if a timing goal is missed.
//
// The KILLS environment variable sets the number of failovers per configuration
// (default 20). If MEASURED names a Markdown file, the results replace its regions
// <!-- machine -->, <!-- failover --> and <!-- faults -->, each of which extends
// to the next <!-- end -->.
func TestMeasure(t *testing.T) {
	kills, err := strconv.Atoi(cmp.Or(os.Getenv("KILLS"), "20"))
	require.NoError(t, err, "KILLS")
	require.Positive(t, kills, "KILLS")
	file := os.Getenv("MEASURED")
	if file != "" { // fail now rather than after measuring
		fillRegions(t, file, map[string]string{"machine": "", "failover": "", "faults": ""})
	}
	regions := map[string]string{"machine": machine()}
	t.Run("failover", func(t *testing.T) { regions["failover"] = failoverTable(t, kills) })
	t.Run("faults", func(t *testing.T) { regions["faults"] = faultTable(t) })
	t.Logf("\n%s\n%s\n%s", regions["machine"], regions["failover"], regions["faults"])
	if file != "" && !t.Failed() {
		require.NoError(t, os.WriteFile(file, []byte(fillRegions(t, file, regions)), 0o644)) //nolint:gosec // a public document
	}
}

// fillRegions returns the contents of file with the named regions replaced.
func fillRegions(t *testing.T, file string, regions map[string]string) string {
	t.Helper()
	data, err := os.ReadFile(file)
	require.NoError(t, err)
	page := string(data)
	for name, text := range regions {
		begin, end := "<!-- "+name+" -->", "<!-- end -->"
		before, rest, _ := strings.Cut(page, begin)
		_, after, ok := strings.Cut(rest, end)
		require.True(t, ok, "%s has no region from %s to %s", file, begin, end)
		page = before + begin + "\n\n" + text + "\n" + end + after
	}
	return page
}

// faultTable measures the faults other than failover, in a cluster of five members.
func faultTable(t *testing.T) string {
	table := new(figures)
	b := &faultRound{testCluster: startCluster(t, size{servers: 3, members: 5, clients: 2}), rng: soak.Rand(t)}
	b.converge()
	measure := func(name string, f func(t *testing.T, b *faultRound)) {
		t.Run(name, func(t *testing.T) {
			b.TB = t
			defer func() { b.TB = b.root }()
			f(t, b)
			b.verify()
		})
	}
	measure("steady", table.steady)
	measure("pauses", table.pauses)
	measure("restarts", table.restarts)
	measure("store down", table.storeDown)
	measure("burn", table.burn)
	return table.text()
}

// percentiles formats the median, 99th percentile and maximum of times.
func percentiles(times []time.Duration) string {
	if len(times) == 0 {
		return "no samples"
	}
	at := func(share float64) time.Duration { return quantile(times, share).Round(100 * time.Microsecond) }
	return fmt.Sprintf("p50 %v, p99 %v, max %v", at(0.5), at(0.99), at(1))
}

// quantile sorts times and returns the value at the given share, between 0 and 1.
func quantile(times []time.Duration, share float64) time.Duration {
	slices.Sort(times)
	return times[min(len(times)-1, int(share*float64(len(times))))]
}

// steady measures request latency and store writes in the absence of faults.
func (f *figures) steady(t *testing.T, b *faultRound) {
	background.Sleep(t.Context(), 2*time.Second)
	writes := func() (n uint64) {
		statuses, err := b.statuses(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		for _, r := range statuses {
			n += r.Stats.StoreWrites
		}
		return n
	}
	identities := names("steady", 100)
	b.answered(b.sweep(identities, waitTimeout))
	before := writes()
	b.load(load{Identities: identities, Users: 8, Pause: 20 * time.Millisecond, Timeout: waitTimeout})
	background.Sleep(t.Context(), 20*time.Second)
	total := b.halt()
	written := writes() - before
	if written > 0 {
		t.Errorf("got %d writes to the store, want 0", written)
	}
	f.row(t, "Writes to the view store in steady state", fmt.Sprintf("20 s, %d requests", total.Answered), fmt.Sprint(written), "0")
	f.row(t, "Request latency, including reports to the checker", fmt.Sprintf("%d requests", total.Answered),
		percentiles(total.Latencies), "–")
}

// pauses repeatedly pauses a member for less than the lease duration.
func (f *figures) pauses(t *testing.T, b *faultRound) {
	const times = 40
	identities := names("pauses", 100)
	b.load(load{Identities: identities, Users: 8, Pause: 50 * time.Millisecond, Timeout: 4 * time.Second})
	lost, lapsed := 0, b.lapses()
	for range times {
		before := b.sweep(identities, waitTimeout)
		b.paused(1, 300*time.Millisecond, 700*time.Millisecond)
		background.Sleep(t.Context(), time.Second)
		b.converge()
		if after := b.sweep(identities, waitTimeout); changed(before, after) > 0 {
			lost++
		}
	}
	total := b.halt()
	f.row(t, "One of five members paused (SIGSTOP) for 300–700 ms", fmt.Sprintf("%d pauses, %d requests", times, total.Answered),
		fmt.Sprintf("%d pauses lost state, %d requests failed, %d leases expired", lost, total.failed(), b.lapses()-lapsed), "no state lost")
}

func (l loadResult) failed() int { return l.NotExecuted + l.Refused + l.Unknown }

// restarts measures rolling restarts of all members.
func (f *figures) restarts(t *testing.T, b *faultRound) {
	const times = 3
	identities := names("restarts", 100)
	b.answered(b.sweep(identities, waitTimeout))
	b.load(load{Identities: identities, Users: 16, Pause: 20 * time.Millisecond, Timeout: 5 * time.Second, Retry: true})
	begin := time.Now()
	for range times {
		b.rollingRestart()
	}
	each := time.Since(begin) / times
	b.converge()
	total := b.halt()
	f.row(t, "Rolling restart of five members",
		fmt.Sprintf("%d restarts of %v each, %d idempotent requests", times, each.Round(100*time.Millisecond), total.Answered),
		fmt.Sprintf("%d failed (%.3f%%); latency %s", total.failed(),
			100*float64(total.failed())/float64(total.failed()+total.Answered), percentiles(total.Latencies)), "< 0.1% failed")
}

// storeDown measures a complete outage of the store.
func (f *figures) storeDown(t *testing.T, b *faultRound) {
	const d = time.Minute
	identities := names("down", 100)
	before := b.sweep(identities, waitTimeout)
	lapsed := b.lapses()
	b.load(load{Identities: identities, Users: 8, Pause: 20 * time.Millisecond, Timeout: 5 * time.Second})
	b.withoutStore(d)
	b.converge()
	total := b.halt()
	lost := changed(before, b.sweep(identities, waitTimeout))
	f.row(t, fmt.Sprintf("View store down for %v", d), fmt.Sprintf("%d requests", total.Answered),
		fmt.Sprintf("%d failed, %d leases expired, %d actors lost state; latency %s",
			total.failed(), b.lapses()-lapsed, lost, percentiles(total.Latencies)), "0 failed")
}

// burn measures the cluster under CPU overload.
func (f *figures) burn(t *testing.T, b *faultRound) {
	identities := names("beside", 100)
	b.answered(b.sweep(identities, waitTimeout))
	lapsed := b.lapses()
	b.load(load{Identities: identities, Users: 8, Pause: 20 * time.Millisecond, Timeout: waitTimeout})
	b.startCPULoad(3)
	background.Sleep(t.Context(), 20*time.Second)
	b.stopCPULoad()
	total := b.halt()
	f.row(t, "CPU-bound actors, three times as many as can run concurrently", fmt.Sprintf("20 s, %d other requests", total.Answered),
		fmt.Sprintf("%d leases expired; latency %s", b.lapses()-lapsed, percentiles(total.Latencies)), "no lease expires")
}

// machine describes the date and conditions of a measurement that is about to start.
func machine() string {
	return fmt.Sprintf("Measured on %s with %s (%d CPUs) and %s.\n",
		time.Now().Format(time.DateOnly), processor(), runtime.NumCPU(), runtime.Version())
}

// text formats the rows as a Markdown table.
func (f *figures) text() string {
	text := "| Scenario | Sample | Result | Goal |\n|---|---|---|---|\n"
	for _, r := range f.rows {
		text += fmt.Sprintf("| %s | %s | %s | %s |\n", r[0], r[1], r[2], r[3])
	}
	return text
}

// processor returns the CPU's model name, or the architecture if the name is unavailable.
func processor() string {
	text, _ := os.ReadFile("/proc/cpuinfo")
	for line := range strings.SplitSeq(string(text), "\n") {
		if name, value, ok := strings.Cut(line, ":"); ok && strings.TrimSpace(name) == "model name" {
			return strings.TrimSpace(value)
		}
	}
	return runtime.GOARCH
}
