//go:build integration && measure

package integration_test

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"os"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/integration/internal/checker"
	"github.com/protocluster/workshop/pkg/protocluster/internal/background"
)

// figures collects the rows of a results table.
type figures struct {
	busy string // load average before the measurement
	rows [][4]string
}

// row adds a row with the scenario, sample size, result and goal.
func (f *figures) row(t testing.TB, what, of, result, goal string) {
	t.Helper()
	f.rows = append(f.rows, [4]string{what, of, result, goal})
	t.Logf("%s (%s): %s; goal: %s", what, of, result, goal)
}

// TestMeasure measures what the library promises in numbers, and fails only if a
// promise is broken that is none of time. The environment variable MEASURED names
// the file that the table goes to, and KILLS says how often to kill, by default
// 100 times.
func TestMeasure(t *testing.T) {
	kills, err := strconv.Atoi(cmp.Or(os.Getenv("KILLS"), "100"))
	if err != nil {
		t.Fatalf("KILLS: %v", err)
	}
	table := &figures{busy: loadAverage()}
	t.Run("failover", func(t *testing.T) { table.failover(t, kills) })
	t.Run("five members", func(t *testing.T) {
		b := &faultRound{testCluster: startCluster(t, size{servers: 3, members: 5, clients: 2}), rng: rand.New(rand.NewPCG(rand.Uint64(), 0))}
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
	})
	text := table.text()
	t.Log("\n" + text)
	if file := os.Getenv("MEASURED"); file != "" && !t.Failed() {
		old, _ := os.ReadFile(file)
		if _, others, ok := strings.Cut(string(old), "\n## "); ok { // which others have measured
			text += "\n## " + others
		}
		if err := os.WriteFile(file, []byte(text), 0o644); err != nil { //nolint:gosec // a page to read
			t.Error(err)
		}
	}
}

// failover kills one of three members, again and again, and measures how long it
// takes until all of 1,000 identities have answered since. Every second member that
// starts has a parent.
func (f *figures) failover(t *testing.T, kills int) {
	b := &faultRound{testCluster: startCluster(t, size{servers: 3, members: 3, clients: 1}), rng: rand.New(rand.NewPCG(rand.Uint64(), 0))}
	identities := names("failover", 1000)
	took := make(map[bool][]time.Duration) // by whether it had a parent
	var calm []time.Duration               // the same while nobody is killed
	for len(took[true]) < kills || len(took[false]) < kills {
		b.converge()
		b.answered(b.sweep(identities, waitTimeout))
		background.Sleep(t.Context(), time.Second+time.Duration(b.rng.IntN(500))*time.Millisecond)
		begin := checker.Now()
		calm = append(calm, b.sweep(identities, waitTimeout).Last-begin)
		slot := b.rng.IntN(len(b.members))
		victim := b.members[slot]
		killed := checker.Now()
		if err := victim.crash(); err != nil {
			t.Fatal(err)
		}
		s := b.sweep(identities, waitTimeout)
		b.answered(s)
		t.Logf("%s, with a parent %t, was killed at %s: %v", victim.config.Process, victim.config.Parent,
			time.Now().Add(killed-checker.Now()).UTC().Format("15:04:05.000"), s.Last-killed)
		took[victim.config.Parent] = append(took[victim.config.Parent], s.Last-killed)
		b.kill(slot)
		b.parents = len(took[true]) <= len(took[false])
		b.start(slot)
	}
	b.verify()
	f.row(t, "from kill -9 of one of three members until 1,000 virtual actors answer", fmt.Sprintf("%d kills", len(took[false])),
		percentiles(took[false]), "p50 ≤ 1.2 s, p99 ≤ 1.6 s")
	f.row(t, "the same of a member that has a parent, as with `member -parent`", fmt.Sprintf("%d kills, in turns with those", len(took[true])),
		percentiles(took[true]), "p50 ≤ 0.3 s")
	f.row(t, "until they answer while nobody is killed, which is part of both", fmt.Sprintf("%d times", len(calm)), percentiles(calm), "–")
}

// percentiles formats the median, 99th percentile and maximum of times.
func percentiles(times []time.Duration) string {
	if len(times) == 0 {
		return "nothing"
	}
	slices.Sort(times)
	at := func(share float64) time.Duration {
		return times[min(len(times)-1, int(share*float64(len(times))))].Round(100 * time.Microsecond)
	}
	return fmt.Sprintf("p50 %v, p99 %v, max %v", at(0.5), at(0.99), at(1))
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
	f.row(t, "Request latency, including reports to the checker", fmt.Sprintf("%d requests", total.Answered), percentiles(total.Latencies), "–")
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
	f.row(t, "Rolling restart of five members", fmt.Sprintf("%d restarts of %v each, %d idempotent requests", times, each.Round(100*time.Millisecond), total.Answered),
		fmt.Sprintf("%d failed (%.3f%%); latency %s", total.failed(),
			100*float64(total.failed())/float64(total.failed()+total.Answered), percentiles(total.Latencies)), "< 0.1 % failed")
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

// text is the table, with the machine and the day.
func (f *figures) text() string {
	var b strings.Builder
	b.WriteString("# Measured\n\n")
	b.WriteString("What faults cost. `make measure` runs a cluster of processes, a Consul of three servers and the clients on one machine, and writes the table that follows.\n\n")
	fmt.Fprintf(&b, "%s: %s, %d processors, %s; leases of 1 s. Before, the load average was %s.\n\n",
		time.Now().Format(time.DateOnly), processor(), runtime.NumCPU(), runtime.Version(), f.busy)
	b.WriteString(f.rowsText())
	return b.String()
}

func (f *figures) rowsText() string {
	text := "| what | tried | result | goal |\n|---|---|---|---|\n"
	for _, r := range f.rows {
		text += fmt.Sprintf("| %s | %s | %s | %s |\n", r[0], r[1], r[2], r[3])
	}
	return text
}

// loadAverage returns the one-minute load average.
func loadAverage() string {
	text, _ := os.ReadFile("/proc/loadavg")
	average, _, _ := strings.Cut(string(text), " ")
	return cmp.Or(average, "unknown")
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
