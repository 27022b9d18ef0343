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
)

// forever is the duration of a fault that outlasts its run.
const forever = time.Hour

// everyone is the victim of a storm on all links.
const everyone = -1

// delays lists the strengths of storms.
var delays = []time.Duration{300 * time.Millisecond, 600 * time.Millisecond, 1500 * time.Millisecond, maxDelay}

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
	aimed      bool          // it is put off until the victim has just sent something
	stopsClock bool          // for a pause; only the limitation test sets it
}

// newPlan returns a random plan with the hazards up to level.
func newPlan(level hazard, r *rand.Rand) plan {
	p := plan{seed: r.Uint64(), level: level, latency: pick(r, time.Millisecond, maxLatency), end: recovery}
	at := between(r, 0, 3*time.Second) + pick(r, 0, recovery, recovery)
	switch level { //nolint:exhaustive // the other levels have several faults
	case none:
	case crash:
		p.faults, p.end = []fault{{hazard: crash, at: at, lasts: forever, victim: pick(r, 0, 0, 0, 1, 2)}}, at+recovery
	default:
		p.faults = pick(r, scatter, flurry, handovers)(level, at, r)
		for _, f := range p.faults {
			p.end = max(p.end, f.at+f.lasts+maxDelay+recovery)
		}
	}
	p.end += 3 * time.Second
	return p
}

// scatter returns faults of any kind that overlap or follow one another closely.
func scatter(level hazard, at time.Duration, r *rand.Rand) []fault {
	faults := make([]fault, 1+r.IntN(6))
	for i := range faults {
		f := newFault(level, at, r)
		faults[i] = f
		at += pick(r, between(r, 0, f.lasts), between(r, 0, f.lasts), between(r, 0, time.Second), f.lasts+between(r, 0, 3*time.Second))
	}
	return faults
}

// flurry returns one long cut of a single link, during which brief faults strike. The members
// then disagree about which of them is alive.
func flurry(level hazard, at time.Duration, r *rand.Rand) []fault {
	const lasts = 25 * time.Second
	faults := []fault{{hazard: partition, at: at, lasts: lasts, peer: pick(r, 1, 1, 2, 2, 3), deaf: true, mute: true}}
	for next := at + between(r, 0, 3*time.Second); next < at+lasts; next += between(r, 0, 6*time.Second) {
		f := newFault(level, next, r)
		f.victim, f.lasts = r.IntN(len(members)), min(f.lasts, between(r, 0, 2*time.Second))
		faults = append(faults, f)
	}
	return faults
}

// handovers returns faults that cut off one server after another. If storms are in play, one
// rages throughout, which shifts the members' rounds against one another.
func handovers(level hazard, at time.Duration, r *rand.Rand) []fault {
	var faults []fault
	began, longest := at, pick(r, 5*time.Second, recovery+time.Second)
	for at < began+time.Minute {
		f := fault{hazard: pick(r, partition, min(level, pause)), at: at, lasts: between(r, longest/2, longest), deaf: true, mute: true}
		f.aimed = r.IntN(2) == 0
		faults, at = append(faults, f), at+f.lasts+between(r, 0, 2*time.Second)
	}
	if level >= storm {
		faults = append(faults, fault{hazard: storm, at: began, lasts: at - began, victim: everyone, delay: pick(r, delays...)})
	}
	return faults
}

func newFault(level hazard, at time.Duration, r *rand.Rand) fault {
	newest := min(level, storm)
	f := fault{hazard: pick(r, partition, newest, partition+hazard(r.IntN(int(newest-partition)+1))), at: at}
	f.victim, f.aimed = pick(r, 0, 0, 0, 1, 2), r.IntN(2) == 0
	short, medium, long := between(r, 0, 300*time.Millisecond), between(r, 0, 4*time.Second), between(r, 4*time.Second, 16*time.Second)
	f.lasts = pick(r, short, medium, long, long)
	switch f.hazard { //nolint:exhaustive // the other faults have no details
	case partition:
		f.peer = pick(r, 0, 0, 0, 1, 2, 1, 2, 3)
		direction := r.IntN(6)
		f.deaf, f.mute = direction != 0, direction != 1
	case restart:
		f.victim, f.lasts = r.IntN(len(members)), pick(r, short, short, short, medium, long)
	case storm:
		f.delay = pick(r, delays...)
	}
	return f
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
