package sim

import (
	"fmt"
	"io"
	"math/rand/v2"
	"strings"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/sealedview"
)

// Mode selects the property that a run checks.
type Mode string

// The run modes.
const (
	// Safety injects faults throughout, and checks that no guarantee is violated.
	Safety Mode = "safety"
	// Liveness stops the faults partway, and checks that the cluster recovers in time.
	Liveness Mode = "liveness"
)

// Config describes a run.
type Config struct {
	Seed    uint64
	Mode    Mode
	Profile Profile   // if empty, chosen by the seed
	Trace   io.Writer // receives every event, if non-nil

	// Delays lets the seed choose removal delays. Otherwise no member has one.
	Delays bool
	// Adjust modifies the protocol parameters, for tests.
	Adjust func(*sealedview.Params)
	// Rate is the maximum clock rate error in parts per million. If it is zero, the seed
	// chooses a value within the protocol's bound.
	Rate int
	// Lie makes the hosts violate their contract.
	Lie Lie
}

// Result is the outcome of a run.
type Result struct {
	Config Config
	Plan   string
	Fault  string   // the violation, or "" if there was none
	Tail   []string // the events leading up to it
	At     time.Duration

	Digest      uint64 // digest of the trace
	Steps       int
	NodeSeconds float64
	Views       int           // records written to the store
	Agreed      time.Duration // time from the end of the faults until all members shared a view
	Served      time.Duration // time from the end of the faults until all identities were served
}

// world holds the parts of one run, and passes each event to the part that handles it.
// Each part depends only on parts that are listed before it.
type world struct {
	*scheduler
	plan     *plan
	procs    *processes
	trace    *trace
	checker  *checker
	store    *store
	cluster  *cluster
	nemesis  *nemesis
	liveness *liveness
}

// Run simulates one run. It is deterministic for a given Config.
func Run(c Config) Result {
	w := build(c)
	r := Result{Config: c, Plan: w.plan.String()}
	alive, last := 0, time.Duration(0)
	end := w.plan.faultPhase
	if c.Mode == Liveness {
		end += time.Hour // the liveness check ends the run earlier
	}
	for len(w.events) > 0 && w.checker.fault == "" && !w.liveness.over && w.events[0].at <= end {
		e := w.pop()
		if e.at > last {
			r.NodeSeconds += float64(alive) * (e.at - last).Seconds()
			last, alive = e.at, w.procs.alive()
		}
		w.now = e.at
		w.execute(e)
	}
	r.Fault, r.At, r.Digest, r.Steps, r.Views = w.checker.fault, w.now, w.trace.digest, w.cluster.steps, len(w.store.history)
	r.Agreed, r.Served = w.liveness.agreed, w.liveness.served
	if r.Fault != "" {
		r.Tail = w.trace.tail(40)
	}
	return r
}

func newWorld(s *scheduler, p *plan, out io.Writer) *world {
	procs := &processes{byID: make(map[string]*process)}
	t := &trace{now: &s.now, procs: procs, out: out}
	net := &network{scheduler: s, latency: p.latency}
	w := &world{scheduler: s, plan: p, procs: procs, trace: t, checker: newChecker(s, p, procs, t)}
	w.store = &store{scheduler: s, plan: p, procs: procs, trace: t, checker: w.checker, net: net}
	w.cluster = &cluster{
		scheduler: s, plan: p, procs: procs, trace: t, checker: w.checker, net: net, store: w.store,
		placement: placement{p.identities, make(map[sealedview.Stamp][]string)},
	}
	w.nemesis = &nemesis{s, p, procs, t, net, w.store, w.cluster, faultKinds(p.profile)}
	w.liveness = &liveness{scheduler: s, plan: p, procs: procs, checker: w.checker, store: w.store, agreed: never, served: never}
	return w
}

// build chooses the plan and schedules the first events.
func build(c Config) *world {
	rng := rand.New(rand.NewPCG(c.Seed, 0x5ea1ed))
	profile := Profiles()[rng.IntN(len(Profiles()))]
	if c.Profile != "" {
		profile = c.Profile
	}
	p := randomPlan(rng, profile, c.Mode)
	if c.Rate != 0 {
		p.ppm = c.Rate
	}
	if c.Adjust != nil {
		c.Adjust(&p.params)
	}
	if c.Delays {
		p.drawDelays(c.Seed)
	}
	p.lie = c.Lie
	p.proofs = c.Seed%5 == 2 || c.Seed%5 == 4 || c.Lie == FrozenEnded || c.Lie == ElsewhereEnded
	p.parents = c.Seed%11 == 2 || c.Seed%11 == 5 || c.Lie == EarlyEnded
	p.pulls = p.pulls || c.Lie == HeldPulls
	w := newWorld(&scheduler{rng: rng}, &p, c.Trace)
	if profile != Calm {
		w.push(event{at: 2 * time.Second, kind: fault})
	}
	for m := range w.plan.machines {
		w.push(event{at: w.within(w.plan.arrivals), kind: start, from: int32(m)})
	}
	w.push(event{at: time.Second, kind: request})
	if c.Mode == Liveness {
		w.push(event{at: w.plan.faultPhase, kind: heal})
	}
	return w
}

// execute passes an event to the part that handles it.
func (w *world) execute(e event) {
	switch e.kind {
	case arrive, apply:
		w.store.execute(e.payload.(*operation))
	case start:
		was, evicted := e.payload.(sealedview.Past)
		if m := int(e.from); w.procs.running[m] == nil && (w.now <= w.plan.faultPhase || evicted) {
			w.cluster.spawn(m, was)
		}
	case request:
		w.push(event{at: w.now + 10*time.Millisecond, kind: request})
		w.cluster.request(w.rng.IntN(w.plan.identities))
	case fault:
		w.nemesis.injectFault()
	case repair:
		e.payload.(func())()
	case heal:
		w.nemesis.heal()
		w.liveness.start()
	case checkLiveness:
		w.liveness.check()
	default:
		w.cluster.executeOn(w.procs.all[e.proc], e)
	}
}

// Replay returns a command that repeats the run with a full trace.
func (c Config) Replay() string {
	s := fmt.Sprintf("go run ./pkg/protocluster/internal/testrig/protocol/simulate -mode %s -seed %d -trace", c.Mode, c.Seed)
	if c.Profile != "" {
		s += " -profile " + string(c.Profile)
	}
	if c.Rate != 0 {
		s += fmt.Sprintf(" -rate %d", c.Rate)
	}
	if !c.Delays {
		s += " -delays=false"
	}
	return s
}

// String formats the result as a report.
func (r Result) String() string {
	if r.Fault == "" {
		return fmt.Sprintf("seed %d %s: holds for %v, %d views (%s)",
			r.Config.Seed, r.Config.Mode, r.At.Round(time.Millisecond), r.Views, r.Plan)
	}
	return fmt.Sprintf("seed %d %s: BROKEN at %.6f: %s\n  %s\n\n%s\n\nreplay: %s\n", r.Config.Seed, r.Config.Mode, r.At.Seconds(), r.Fault,
		r.Plan, strings.Join(r.Tail, "\n"), r.Config.Replay())
}
