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

	"github.com/protocluster/workshop/pkg/protocluster/integration/internal/referee"
	"github.com/protocluster/workshop/pkg/protocluster/internal/background"
)

// shortRun is the maximum duration of a CI run.
const brief = 10 * time.Minute

// Recovery deadlines that apply after every fault has healed.
const (
	toAgree  = 2 * time.Second // for all nodes to agree on one view
	toAnswer = 3 * time.Second // after that, for every identity to respond
)

// maxOtherCPU is the share of the machine's CPU that unrelated processes may use before
// the test stops enforcing timing requirements.
const toOthers = 0.15

// votedOut is the only error that members may log. It is expected when three nemeses hit
// the same member within a few minutes.
const votedOut = "membership: this member is voted out again and again"

// A faultRound runs one nemesis against a cluster.
type bout struct {
	*fleet

	rng    *rand.Rand
	long   time.Duration // maximum duration of a pause
	burner *process
}

// TestChaos injects faults into a multi-process cluster for the duration in the CHAOS
// environment variable (default 5m), running every nemesis at least once. CHAOS_SEED
// determines the order of the nemeses and their targets. CHAOS_ONLY selects the nemeses
// whose names contain its value.
func TestChaos(t *testing.T) {
	duration, err := time.ParseDuration(cmp.Or(os.Getenv("CHAOS"), "5m"))
	if err != nil {
		t.Fatalf("CHAOS: %v; use a duration such as 1h", err)
	}
	seed, err := strconv.ParseUint(cmp.Or(os.Getenv("CHAOS_SEED"), fmt.Sprint(rand.Uint64())), 10, 64)
	if err != nil {
		t.Fatalf("CHAOS_SEED: %v", err)
	}
	t.Logf("to repeat this run (timing may differ): CHAOS=%v CHAOS_SEED=%d", duration, seed)
	rng := rand.New(rand.NewPCG(seed, 0))
	long := 10 * time.Second
	if duration > brief {
		long = 30 * time.Second
	}
	begin := time.Now()
	f := launchFleet(t, size{servers: 3, members: 5, clients: 2})
	f.alarm = votedOut
	only := os.Getenv("CHAOS_ONLY")
	all := slices.DeleteFunc(nemeses(), func(n nemesis) bool {
		return !strings.Contains(n.name, only) || n.long && only == "" && duration <= brief
	})
	order := rng.Perm(len(all))
	for i := 0; i < len(all) || time.Since(begin) < duration; i++ {
		if i >= len(order) {
			order = append(order, rng.IntN(len(all)))
		}
		n := all[order[i]]
		ok := t.Run(fmt.Sprintf("%03d %s", i, n.name), func(t *testing.T) {
			b := &bout{fleet: f, rng: rand.New(rand.NewPCG(seed, uint64(1+i))), long: long}
			f.TB = t
			defer func() { f.TB = f.root }()
			defer endWithin(longestBout, n.name)()
			b.fight(n, names(fmt.Sprint("bout-", i), 24))
		})
		if !ok {
			f.dump()
			break // later rounds would only report consequences of this failure
		}
	}
	v := f.referee.Judge()
	t.Logf("%d identities, %d activations, %d messages, %d replies, %d stragglers, %d violations",
		v.Identities, v.Activations, v.Entries, v.Replies, len(v.Stragglers), len(v.Violations))
}

// roundTimeout exceeds the duration of any round. The longest round waits for two
// overrides.
const longestBout = 10 * time.Minute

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
func (b *bout) fight(n nemesis, identities []string) {
	b.Helper()
	if n.keeps {
		b.quiet()
	}
	b.load(load{Identities: identities, Users: len(identities), Pause: 150 * time.Millisecond, Timeout: 4 * time.Second, Most: 100})
	before := b.sweep(identities, patience)
	b.answered(before)
	lapsed, used := b.lapses(), b.usage()
	n.strike(b)
	agreed := b.reunited()
	after := b.sweep(identities, toAnswer)
	b.answered(after)
	total := b.halt()
	b.Logf("views converged %v after healing; requests: %d answered, %d not executed, %d rejected, %d with unknown outcome",
		agreed.Round(time.Millisecond), total.Answered, total.NotExecuted, total.Refused, total.Unknown)
	if total.Answered == 0 {
		b.Error("no request was answered")
	}
	if n.keeps {
		b.kept(before, after, total, b.lapses() > lapsed && b.usage().others(used) > toOthers)
	}
	b.judge()
}

// converged checks that all nodes quickly agree on one view and returns how long that
// took. If a repeatedly removed member must back off before it rejoins, the deadline
// counts from the end of the backoff.
func (b *bout) reunited() (after time.Duration) {
	b.Helper()
	try := func(d time.Duration) error {
		ctx, took, cancel := b.stalls.within(b.Context(), d)
		defer cancel()
		_, err := b.agree(ctx)
		after += took()
		return err
	}
	err := try(toAgree)
	if err == nil {
		return after
	}
	if more := time.Until(b.barred()) + toAgree; more > 0 {
		err = try(more)
	}
	if err != nil {
		b.Errorf("%v after healing, %v", after.Round(time.Millisecond), err)
	}
	return after
}

// barred returns the latest time until which any member was barred from joining.
func (f *fleet) barred() (last time.Time) {
	f.Helper()
	looks, err := f.looks(f.Context())
	if err != nil {
		f.Error(err)
	}
	for _, r := range looks {
		if r.Stats.Barred.After(last) {
			last = r.Stats.Barred
		}
	}
	return last
}

// quiet waits until the view is stable. A change caused by the previous fault, such as
// the removal of a member, may complete after that fault has healed.
func (b *bout) quiet() {
	b.Helper()
	const while = 1500 * time.Millisecond // longer than a lease
	for before := uint64(0); ; {
		now := b.whole()
		if now == before {
			return
		}
		before = now
		background.Sleep(b.Context(), while)
	}
}

// answered checks that every identity in a sweep responded.
func (b *bout) answered(s *swept) {
	b.Helper()
	for _, identity := range slices.Sorted(maps.Keys(s.Errors)) {
		b.Errorf("%s did not respond: %s", identity, s.Errors[identity])
	}
}

// checkPreserved checks that no activation ended between two sweeps and that no request
// failed. If a lease expired because unrelated processes kept the machine busy, failures
// are only logged: a member that gets no CPU for half a second is effectively down.
func (b *bout) kept(before, after *swept, total loaded, busy bool) {
	b.Helper()
	fault := b.Errorf
	if busy {
		fault = b.Logf
	}
	if lost := changed(before, after); lost > 0 {
		fault("%d of %d identities lost their state", lost, len(before.Activations))
	}
	if failed := total.NotExecuted + total.Unknown; failed > 0 {
		fault("%d requests failed", failed)
	}
}

// changed returns the number of identities whose activation differs between two sweeps.
func changed(before, after *swept) (n int) {
	for identity, name := range before.Activations {
		if after.Activations[identity] != name {
			n++
		}
	}
	return n
}

// verify reports the violations found by the checker and by the nodes themselves.
func (f *fleet) judge() {
	f.Helper()
	verdict := f.referee.Judge()
	for _, v := range verdict.Violations {
		f.Error(v)
	}
	for _, clash := range f.referee.Clashes() {
		f.Error(clash)
	}
	history := f.referee.History()
	for _, err := range checkHistory(f.dir, history) {
		f.Error(err)
	}
	for _, o := range history {
		if o.Outcome == referee.Misrouted {
			f.Errorf("%s of %s: %s", o.Verb, o.Identity, o.Error)
		}
	}
	looks, err := f.looks(f.Context())
	if err != nil {
		f.Error(err)
	}
	for p, r := range looks {
		if r.Stats.Violations > 0 {
			f.Errorf("%s detected %d protocol violations", p.config.Process, r.Stats.Violations)
		}
	}
	for _, p := range slices.Concat(f.nodes(), f.gone) {
		for _, alarm := range p.alarms(f.alarm) {
			f.Error(alarm)
		}
	}
}

// lapses returns the total number of lease expirations on the running members.
func (f *fleet) lapses() (n uint64) {
	f.Helper()
	looks, err := f.looks(f.Context())
	if err != nil {
		f.Error(err)
	}
	for _, r := range looks {
		n += r.Stats.Lapses
	}
	return n
}

// startCPULoad keeps times as many CPU-bound handlers busy as the members can run
// concurrently, until stopCPULoad is called.
func (b *bout) burners(times int) {
	b.Helper()
	b.burner = b.launch(nodeConfig{Process: fmt.Sprint("burner-", b.started), Place: b.place(0)})
	b.started++
	b.await(b.burner)
	users := times * len(b.members) * 2 * runtime.GOMAXPROCS(0)
	l := load{Identities: names(b.burner.config.Process, users), Users: users, Timeout: time.Minute, Burn: 20 * b.rounds}
	b.tell(b.burner, order{Load: &l})
}

// stopCPULoad stops the load that startCPULoad started and logs how much work was done.
func (b *bout) quench() {
	b.Helper()
	r := b.tell(b.burner, order{Halt: &struct{}{}})
	if r.Loaded.Answered == 0 {
		b.Error("no CPU-bound request completed")
	}
	b.Logf("%d requests used 20 ms of CPU time each", r.Loaded.Answered)
	b.burner.kill()
}
