package sim

import (
	"fmt"
	"io"
	"math/rand/v2"
	"strings"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/sealedview"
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

// world is the state of one run.
type world struct {
	mode Mode
	plan plan
	rng  *rand.Rand
	now  time.Duration
	queue
	procs        []*process // indexed by id
	byID         map[string]*process
	running      [maxMachines]*process
	incarnations [maxMachines]int
	placement    map[sealedview.Stamp][]string
	net          network
	store        store
	faults       []faultKind
	ambush       ambush // the pending ambush, or nil
	unwatched    bool   // suppress watch notifications
	checker      checker
	trace        trace
	steps        int
	liveness     liveness
}

// Run simulates one run. It is deterministic for a given Config.
func Run(c Config) Result {
	w := build(c)
	r := Result{Config: c, Plan: w.plan.String()}
	alive, last := 0, time.Duration(0)
	end := w.plan.faultPhase
	if c.Mode == Liveness {
		end += time.Hour // judge ends the run earlier
	}
	for len(w.events) > 0 && w.checker.fault == "" && !w.liveness.over && w.events[0].at <= end {
		e := w.pop()
		if e.at > last {
			r.NodeSeconds += float64(alive) * (e.at - last).Seconds()
			last, alive = e.at, w.alive()
		}
		w.now = e.at
		w.execute(e)
	}
	r.Fault, r.At, r.Digest, r.Steps, r.Views = w.checker.fault, w.now, w.trace.digest, w.steps, len(w.store.history)
	r.Agreed, r.Served = w.liveness.agreed, w.liveness.served
	if r.Fault != "" {
		r.Tail = w.tail(40)
	}
	return r
}

func build(c Config) *world {
	rng := rand.New(rand.NewPCG(c.Seed, 0x5ea1ed))
	profile := Profiles()[rng.IntN(len(Profiles()))]
	if c.Profile != "" {
		profile = c.Profile
	}
	w := &world{
		mode: c.Mode, rng: rng, plan: randomPlan(rng, profile, c.Mode),
		byID: make(map[string]*process), placement: make(map[sealedview.Stamp][]string),
	}
	if c.Rate != 0 {
		w.plan.ppm = c.Rate
	}
	if c.Adjust != nil {
		c.Adjust(&w.plan.params)
	}
	w.plan.lie = c.Lie
	w.plan.proofs = c.Seed%5 == 2 || c.Seed%5 == 4 || c.Lie == FrozenEnded || c.Lie == ElsewhereEnded
	w.plan.parents = c.Seed%11 == 2 || c.Seed%11 == 5 || c.Lie == EarlyEnded
	w.plan.pulls = w.plan.pulls || c.Lie == HeldPulls
	w.trace.out = c.Trace
	w.checker = newChecker(w.plan.identities)
	w.liveness = liveness{agreed: never, served: never, reached: make([]time.Duration, w.plan.identities)}
	if profile != Calm {
		w.faults = w.faultKinds()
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

// within returns a random duration in [0, d).
func (w *world) within(d time.Duration) time.Duration {
	if d <= 0 {
		return 0
	}
	return time.Duration(w.rng.Int64N(int64(d)))
}

func (w *world) alive() int {
	n := 0
	for _, p := range w.running {
		if p != nil {
			n++
		}
	}
	return n
}

// execute executes an event. Events for a paused process are queued until it resumes.
func (w *world) execute(e event) {
	switch e.kind {
	case arrive, apply:
		w.arrived(e.payload.(*operation))
	case start:
		was, evicted := e.payload.(sealedview.Past)
		if m := int(e.from); w.running[m] == nil && (w.now <= w.plan.faultPhase || evicted) {
			w.spawn(m, was)
		}
	case request:
		w.push(event{at: w.now + 10*time.Millisecond, kind: request})
		w.requested(w.rng.IntN(w.plan.identities))
	case fault:
		w.injectFault()
	case repair:
		e.payload.(func())()
	case heal:
		w.heal()
	case checkLiveness:
		w.checkLiveness()
	default:
		w.executeOn(w.procs[e.proc], e)
	}
}

func (w *world) executeOn(p *process, e event) {
	switch {
	case p.dead:
	case p.paused > w.now:
		if e.kind != resume {
			p.backlog = append(p.backlog, e)
		}
	case e.kind == resume:
		backlog := p.backlog
		p.backlog = nil
		w.wake(p)
		if p.leaving {
			w.step(p, sealedview.Leave{})
		}
		for _, e := range backlog {
			w.executeOn(p, e)
		}
	case e.kind == tick:
		if e.at == p.tickAt { // otherwise an earlier tick replaced this one
			w.ticked(p)
		}
	case e.kind == deliver:
		w.delivered(p, w.procs[e.from], e.payload)
	case e.kind == respond:
		w.step(p, e.payload.(*operation).event)
	case e.kind == watch:
		w.watched(p)
	case e.kind == releaseIdentity:
		if v := e.payload.(*sealedview.View); p.host.view == v {
			w.released(p, int(e.from))
		}
	case e.kind == announce:
		w.announced(p)
	case e.kind == find:
		w.found(p, e.payload.([]string))
	}
}

// delivered handles a payload that has arrived at p.
func (w *world) delivered(p, from *process, payload any) {
	switch m := payload.(type) {
	case ending:
		w.found(p, []string{from.self.ID})
	case pull:
		w.pulled(p, from, m)
	case sealedview.Message:
		w.note(note{what: noteHear, proc: p.id, from: from.id, message: m})
		if r, ok := m.(sealedview.Renew); ok {
			w.trace.digest ^= r.Seq
		}
		w.step(p, sealedview.Received{From: &from.self, Message: m})
		w.checker.promised(w, p, from)
	}
}

// Replay returns a command that repeats the run with a full trace.
func (c Config) Replay() string {
	s := fmt.Sprintf("go run ./pkg/protocluster/internal/sealedview/simulate -mode %s -seed %d -trace", c.Mode, c.Seed)
	if c.Profile != "" {
		s += " -profile " + string(c.Profile)
	}
	if c.Rate != 0 {
		s += fmt.Sprintf(" -rate %d", c.Rate)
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
