package challenge_test

import (
	"math/rand/v2"
	"time"
)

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
// rages throughout, or else the others' requests are held so that they see the last renewal at once.
func handovers(level hazard, at time.Duration, r *rand.Rand) []fault {
	var faults []fault
	began, longest, holds := at, pick(r, 5*time.Second, recovery+time.Second), level >= storm && r.IntN(3) > 0
	for at < began+time.Minute {
		f := fault{hazard: pick(r, partition, min(level, pause)), at: at, lasts: between(r, longest/2, longest), deaf: true, mute: true}
		f.cue = pick(r, noCue, sends, receives)
		if holds {
			faults = append(faults, fault{hazard: storm, at: at, lasts: maxDelay, holds: true})
			at += between(r, 0, 1500*time.Millisecond)
			f.hazard, f.at, f.cue = partition, at, pick(r, receives, settles)
		}
		faults, at = append(faults, f), at+f.lasts+between(r, 0, 2*time.Second)
	}
	if level >= storm && !holds {
		faults = append(faults, fault{hazard: storm, at: began, lasts: at - began, victim: everyone, delay: pick(r, delays...)})
	}
	return faults
}

// switchover returns faults that make the server depend on one member, and then cut that member off
// from it too. If restarts are in play, the member restarts at that moment.
func switchover(level hazard, at time.Duration, r *rand.Rand) []fault {
	var faults []fault
	for range 3 {
		first := 1 + r.IntN(2)
		then, after := at+between(r, time.Second, recovery), between(r, 3*time.Second, recovery)
		faults = append(faults,
			fault{hazard: partition, at: at, lasts: then - at + after, peer: first, deaf: true, mute: true},
			fault{hazard: partition, at: then, lasts: after, peer: 3 - first, deaf: true, mute: true})
		if level >= restart {
			faults = append(faults, fault{hazard: restart, at: then, lasts: pick(r, 0, between(r, 0, maxLatency)), victim: 3 - first})
		}
		at = then + after + between(r, time.Second, maxDelay)
	}
	return faults
}

// relapses returns faults that restart the server repeatedly in a storm and then silence it, so that
// messages for one of its lives reach the next.
func relapses(_ hazard, at time.Duration, r *rand.Rand) []fault {
	var faults []fault
	for range 3 {
		again := at + between(r, time.Second, 4*time.Second)
		faults = append(faults,
			fault{hazard: storm, at: at, lasts: again - at, victim: everyone, delay: maxDelay},
			fault{hazard: restart, at: at},
			fault{hazard: restart, at: again},
			fault{hazard: partition, at: again, lasts: maxDelay, mute: true})
		at = again + maxDelay + between(r, maxDelay, recovery)
	}
	return faults
}

// setback returns faults from which recovery takes longest: the server crashes just after it has renewed its claim,
// or all members are cut off for long enough that their retries have backed off. The last fault is the last to end.
func setback(at time.Duration, r *rand.Rand) []fault {
	if r.IntN(2) == 0 {
		return []fault{{hazard: crash, at: at, lasts: forever, cue: pick(r, sends, receives)}}
	}
	var faults []fault
	if r.IntN(4) == 0 {
		faults = append(faults, fault{hazard: crash, at: at, lasts: forever})
	}
	lasts, peer := between(r, recovery, time.Minute), pick(r, 0, 0, 3)
	for victim := range members {
		faults = append(faults, fault{hazard: partition, at: at, lasts: lasts, victim: victim, peer: peer, deaf: true, mute: true})
	}
	return faults
}

func newFault(level hazard, at time.Duration, r *rand.Rand) fault {
	newest := min(level, storm)
	f := fault{hazard: pick(r, partition, newest, partition+hazard(r.IntN(int(newest-partition)+1))), at: at}
	f.victim, f.cue = pick(r, 0, 0, 0, 1, 2), pick(r, noCue, noCue, sends, receives)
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
