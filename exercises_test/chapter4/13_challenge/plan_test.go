package challenge_test

import (
	"math/rand/v2"
	"slices"
	"time"
)

// A hazard is something that can go wrong in a run. Each test adds one to those before it.
type hazard int

const (
	none hazard = iota
	crash
	partition
	pause
	restart
	storm  // messages are lost, delayed and duplicated
	offset // clocks show different times
	drift  // clocks run at different rates
	slow   // every clock is as slow as it may be, which is the worst case for recovery
)

// forever is the duration of a fault that outlasts its run.
const forever = time.Hour

// everyone is the victim of a storm on all links.
const everyone = -1

// delays lists the strengths of storms.
var delays = []time.Duration{300 * time.Millisecond, 600 * time.Millisecond, 1500 * time.Millisecond, maxDelay}

// A cue is what a fault waits for once its time has come.
type cue int

const (
	noCue    cue = iota
	sends        // the victim has just sent something
	receives     // the victim has just received something
	settles      // the victim has received something, and has had time for one more round trip
)

// A plan determines a run.
type plan struct {
	seed    uint64
	level   hazard        // the last of the hazards in play
	latency time.Duration // of the slowest message outside a storm
	faults  []fault
	end     time.Duration
}

// A fault is a crash, partition, pause, restart or storm.
type fault struct {
	hazard     hazard
	at, lasts  time.Duration
	victim     int           // counted from the member that last served the first identity
	peer       int           // for a partition: 0 cuts every link, 1 and 2 the link to a member, and 3 the link to the register
	deaf, mute bool          // for a partition: which directions are cut
	delay      time.Duration // for a storm: the longest delay
	cue        cue
	holds      bool // for a storm: it only holds the others' requests to the register, until it ends or the next partition
	stopsClock bool // for a pause; only the limitation test sets it
}

// ends returns when the fault last disturbs the cluster, unless it waits for a cue.
func (f fault) ends() time.Duration {
	if f.lasts == forever {
		return f.at
	}
	return f.at + f.lasts
}

// newPlan returns a random plan with the hazards up to level.
func newPlan(level hazard, r *rand.Rand) plan {
	p := plan{seed: r.Uint64(), level: level, latency: pick(r, time.Millisecond, time.Millisecond, maxLatency), end: recovery}
	at := between(r, 0, 3*time.Second) + pick(r, 0, recovery, recovery)
	switch level { //nolint:exhaustive // the other levels have several faults
	case none:
	case crash:
		p.faults, p.end = []fault{{hazard: crash, at: at, lasts: forever, victim: pick(r, 0, 0, 0, 1, 2)}}, at+recovery
	case slow:
		p.latency, p.faults = pick(r, p.latency, maxLatency), setback(at, r)
		p.end = p.faults[len(p.faults)-1].ends() + maxDelay + recovery
	default:
		plot := pick(r, scatter, flurry, handovers, switchover)
		if level == storm && r.IntN(3) == 0 {
			plot = relapses
		}
		p.faults = plot(level, at, r)
		for _, f := range p.faults {
			p.end = max(p.end, f.at+f.lasts+maxDelay+recovery)
		}
	}
	p.end += 3 * time.Second
	return p
}

// without returns the plan without its i'th fault.
func (p plan) without(i int) plan {
	p.faults = slices.Delete(slices.Clone(p.faults), i, i+1)
	return p
}

// tamed returns the plan without the last of its hazards.
func (p plan) tamed() plan {
	p.faults = slices.DeleteFunc(slices.Clone(p.faults), func(f fault) bool { return f.hazard == p.level })
	p.level--
	return p
}

// frozenAt returns a plan in which the faults in force at a time never end, and no other begins.
func (p plan) frozenAt(at time.Duration) plan {
	p.faults = slices.DeleteFunc(slices.Clone(p.faults), func(f fault) bool { return f.at > at })
	for i, f := range p.faults {
		if f.at+f.lasts > at {
			p.faults[i].lasts = forever
		}
	}
	p.end = at + 2*recovery
	return p
}

func pick[T any](r *rand.Rand, choices ...T) T { return choices[r.IntN(len(choices))] }

func between(r *rand.Rand, low, high time.Duration) time.Duration {
	return low + time.Duration(r.Int64N(int64(high-low)+1))
}
