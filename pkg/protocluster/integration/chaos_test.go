//go:build integration

package integration_test

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"runtime"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/protocluster/workshop/internal/soak"
	"github.com/protocluster/workshop/pkg/protocluster/integration/internal/checker"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
)

// shortRun is the maximum duration of a CI run.
const shortRun = 10 * time.Minute

// Recovery deadlines that apply after every fault has healed.
const (
	convergeDeadline = 2 * time.Second // for all nodes to agree on one view
	respondDeadline  = 3 * time.Second // after that, for every identity to respond
)

// maxOtherCPU is the share of the machine's CPU that unrelated processes may use before
// the test stops enforcing timing requirements.
const maxOtherCPU = 0.15

// removedRepeatedly is the only error that members may log. It is expected when three nemeses hit
// the same member within a few minutes.
const removedRepeatedly = "membership: this member is being removed repeatedly"

// A faultRound runs one nemesis against a cluster.
type faultRound struct {
	*testCluster

	rng    *rand.Rand
	long   time.Duration // maximum duration of a pause
	burner *nodeProcess
}

// TestChaos injects faults into a multi-process cluster for the duration in the CHAOS
// environment variable (default 5m), running every nemesis at least once. The seed
// determines the order of the nemeses and their targets. CHAOS_ONLY selects the nemeses
// whose names contain its value. Without it, the long ones run only if CHAOS exceeds shortRun.
func TestChaos(t *testing.T) {
	duration, err := time.ParseDuration(cmp.Or(os.Getenv("CHAOS"), "5m"))
	if err != nil {
		t.Fatalf("CHAOS: %v; use a duration such as 1h", err)
	}
	seed := chaosSeed(t)
	rng := rand.New(rand.NewPCG(seed, 0))
	long := 10 * time.Second
	if duration > shortRun {
		long = 30 * time.Second
	}
	begin := time.Now()
	f := startCluster(t, size{servers: 3, members: 5, clients: 2})
	f.expectedError = removedRepeatedly
	only := os.Getenv("CHAOS_ONLY")
	all := slices.DeleteFunc(nemeses(), func(n nemesis) bool {
		local := len(f.place(0).Addresses) == 0 && strings.HasSuffix(n.name, "from the store") // a file cannot be cut off
		return local || !strings.Contains(n.name, only) || n.long && only == "" && duration <= shortRun
	})
	if len(all) == 0 {
		t.Fatalf("CHAOS_ONLY=%q selects no fault; see func nemeses for their names", only)
	}
	order := rng.Perm(len(all))
	for i := 0; i < len(all) || time.Since(begin) < duration; i++ {
		if i >= len(order) {
			order = append(order, rng.IntN(len(all)))
		}
		n := all[order[i]]
		ok := t.Run(fmt.Sprintf("%03d %s", i, n.name), func(t *testing.T) {
			b := &faultRound{testCluster: f, rng: rand.New(rand.NewPCG(seed, uint64(1+i))), long: long}
			f.TB = t
			defer func() { f.TB = f.root }()
			defer endWithin(roundTimeout, n.name)()
			b.run(n, names(fmt.Sprint("round-", i), 24))
		})
		if !ok {
			f.dump()
			break // later rounds would only report consequences of this failure
		}
	}
	v := f.checker.Check()
	t.Logf("%d identities, %d activations, %d messages, %d replies, %d stragglers, %d violations",
		v.Identities, v.Activations, v.Entries, v.Replies, len(v.Stragglers), len(v.Violations))
}

// chaosSeed returns the seed of the faults: CHAOS_SEED if it is set, and otherwise the turn.
func chaosSeed(t *testing.T) uint64 {
	t.Helper()
	text := os.Getenv("CHAOS_SEED")
	if text == "" {
		return soak.Turn(t)
	}
	seed, err := strconv.ParseUint(text, 10, 64)
	if err != nil {
		t.Fatalf("CHAOS_SEED: %v", err)
	}
	t.Logf("to repeat these faults, set CHAOS_SEED=%d", seed)
	return seed
}

// roundTimeout exceeds the duration of any round. The longest round waits for two
// overrides.
const roundTimeout = 10 * time.Minute

// endWithin panics with a dump of all goroutines unless the returned function is called
// within d. It replaces the go test timeout, which is disabled because a chaos run can be
// arbitrarily long.
func endWithin(d time.Duration, what string) (ended func() bool) {
	return time.AfterFunc(d, func() {
		debug.SetTraceback("all")
		panic(fmt.Sprintf("chaos: %q did not finish within %v", what, d))
	}).Stop
}

// run injects a fault while clients send requests to fresh identities, then checks the
// cluster's guarantees.
func (b *faultRound) run(n nemesis, identities []string) {
	b.Helper()
	if n.preserves {
		b.quiet()
	}
	b.load(load{Identities: identities, Users: len(identities), Pause: 150 * time.Millisecond, Timeout: 4 * time.Second, MaxOps: 100})
	before := b.sweep(identities, waitTimeout)
	b.answered(before)
	lapsed, used := b.lapses(), b.usage()
	n.inject(b)
	agreed := b.converged()
	after := b.sweep(identities, respondDeadline)
	if len(after.Errors) > 0 {
		soak.Latef(b, "identities did not respond within %v: %v", respondDeadline, after.Errors)
		after = b.sweep(identities, waitTimeout)
	}
	b.answered(after)
	total := b.halt()
	b.Logf("views converged %v after healing; requests: %d answered, %d not executed, %d rejected, %d with unknown outcome",
		agreed.Round(time.Millisecond), total.Answered, total.NotExecuted, total.Refused, total.Unknown)
	if total.Answered == 0 {
		b.Error("no request was answered")
	}
	if n.preserves {
		b.checkPreserved(before, after, total, b.lapses() > lapsed, b.usage().others(used) > maxOtherCPU)
	}
	b.verify()
}

// converged checks that all nodes quickly agree on one view and returns how long that
// took. If a repeatedly removed member must back off before it rejoins, the deadline
// counts from the end of the backoff.
func (b *faultRound) converged() (after time.Duration) {
	b.Helper()
	try := func(d time.Duration) error {
		ctx, took, cancel := b.stalls.within(b.Context(), d)
		defer cancel()
		_, err := b.agree(ctx)
		after += took()
		return err
	}
	err := try(convergeDeadline)
	if err == nil {
		return after
	}
	if more := time.Until(b.barred()) + convergeDeadline; more > 0 {
		err = try(more)
	}
	if err != nil {
		soak.Latef(b, "%v after healing, %v", after.Round(time.Millisecond), err)
		b.converge() // late is not the same as never
	}
	return after
}

// barred returns the latest time until which any member was barred from joining.
func (f *testCluster) barred() (last time.Time) {
	f.Helper()
	statuses, err := f.statuses(f.Context())
	if err != nil {
		f.Error(err)
	}
	for _, r := range statuses {
		if r.Stats.Barred.After(last) {
			last = r.Stats.Barred
		}
	}
	return last
}

// quiet waits until the view is stable. A change caused by the previous fault, such as
// the removal of a member, may complete after that fault has healed.
func (b *faultRound) quiet() {
	b.Helper()
	const while = 1500 * time.Millisecond // longer than a lease
	for before := uint64(0); ; {
		now := b.converge()
		if now == before {
			return
		}
		before = now
		background.Sleep(b.Context(), while)
	}
}

// answered checks that every identity in a sweep responded.
func (b *faultRound) answered(s *sweepResult) {
	b.Helper()
	for _, identity := range slices.Sorted(maps.Keys(s.Errors)) {
		b.Errorf("%s did not respond: %s", identity, s.Errors[identity])
	}
}

// checkPreserved checks that no activation ended between two sweeps and that no request
// failed. If a lease expired because unrelated processes kept the machine busy, failures
// are only logged: a member that gets no CPU for half a second is effectively down.
func (b *faultRound) checkPreserved(before, after *sweepResult, total loadResult, expired, busy bool) {
	b.Helper()
	fault := b.Errorf
	switch {
	case expired && busy:
		fault = b.Logf
	case expired:
		fault = func(format string, args ...any) { soak.Latef(b, format, args...) }
	}
	if lost := changed(before, after); lost > 0 {
		fault("%d of %d identities were reactivated", lost, len(before.Activations))
	}
	if failed := total.NotExecuted + total.Unknown; failed > 0 {
		fault("%d requests failed", failed)
	}
}

// changed returns the number of identities whose activation differs between two sweeps.
func changed(before, after *sweepResult) (n int) {
	for identity, name := range before.Activations {
		if after.Activations[identity] != name {
			n++
		}
	}
	return n
}

// verify reports the violations found by the checker and by the nodes themselves.
func (f *testCluster) verify() {
	f.Helper()
	result := f.checker.Check()
	for _, v := range result.Violations {
		f.Error(v)
	}
	for _, conflict := range f.checker.Conflicts() {
		f.Error(conflict)
	}
	history := f.checker.History()
	for _, err := range checkHistory(f.dir, history) {
		f.Error(err)
	}
	for _, o := range history {
		if o.Outcome == checker.Misrouted {
			f.Errorf("%s of %s: %s", o.Verb, o.Identity, o.Error)
		}
	}
	statuses, err := f.statuses(f.Context())
	if err != nil {
		f.Error(err)
	}
	for p, r := range statuses {
		if r.Stats.Violations > 0 {
			f.Errorf("%s detected %d protocol violations", p.config.Process, r.Stats.Violations)
		}
	}
	for _, p := range slices.Concat(f.nodes(), f.gone) {
		for _, line := range p.logErrors(f.expectedError) {
			f.Error(line)
		}
	}
}

// lapses returns the total number of lease expirations on the running members.
func (f *testCluster) lapses() (n uint64) {
	f.Helper()
	statuses, err := f.statuses(f.Context())
	if err != nil {
		f.Error(err)
	}
	for _, r := range statuses {
		n += r.Stats.Lapses
	}
	return n
}

// startCPULoad keeps times as many CPU-bound handlers busy as the members can run
// concurrently, until stopCPULoad is called.
func (b *faultRound) startCPULoad(times int) {
	b.Helper()
	b.burner = b.launch(nodeConfig{Process: fmt.Sprint("burner-", b.started), Place: b.place(0)})
	b.started++
	b.await(b.burner)
	users := times * len(b.members) * 2 * runtime.GOMAXPROCS(0)
	l := load{Identities: names(b.burner.config.Process, users), Users: users, Timeout: time.Minute, Burn: 20 * b.rounds}
	b.tell(b.burner, command{Load: &l})
}

// stopCPULoad stops the load that startCPULoad started and logs how much work was done.
func (b *faultRound) stopCPULoad() {
	b.Helper()
	r := b.tell(b.burner, command{Halt: &struct{}{}})
	if r.Loaded.Answered == 0 {
		b.Error("no CPU-bound request completed")
	}
	b.Logf("%d requests used 20 ms of CPU time each", r.Loaded.Answered)
	b.burner.Kill()
}
