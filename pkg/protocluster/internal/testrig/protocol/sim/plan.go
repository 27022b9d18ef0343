package sim

import (
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/sealedview"
)

// maxMachines is the maximum cluster size.
const maxMachines = 9

// Profile selects a mix of faults.
type Profile string

// The profiles.
const (
	// Faults injects network, process, clock and store faults. The store remains
	// linearizable.
	Faults Profile = "faults"
	// Churn is Faults with members constantly joining and leaving.
	Churn Profile = "churn"
	// Majority is Faults with simultaneous crashes of most members, which exercises
	// overrides.
	Majority Profile = "majority"
	// Backup is Faults with a store that is restored from a backup, or whose record is
	// deleted or corrupted. The store remains reachable.
	Backup Profile = "backup"
	// Full is Faults with more joins, leaves and crashes, and a store whose size limit keeps
	// some machines out of the view.
	Full Profile = "full"
	// Calm has no faults.
	Calm Profile = "calm"
	// Rolling is Calm with graceful leaves and rejoins.
	Rolling Profile = "rolling"
)

// Lie is a way in which hosts violate their contract with the protocol. Tests use lies to
// verify that the checker detects violations.
type Lie string

// The lies.
const (
	// HeldBarriers sends barriers for identities that are still held.
	HeldBarriers Lie = "barriers"
	// HeldPulls answers that an identity is not held when it is.
	HeldPulls Lie = "pulls"
	// HiddenSleep does not report suspensions to the node.
	HiddenSleep Lie = "sleep"
	// FrozenEnded reports a paused process as exited.
	FrozenEnded Lie = "frozen"
	// ElsewhereEnded reports a process on another machine as exited.
	ElsewhereEnded Lie = "elsewhere"
	// EarlyEnded makes a parent report its child's exit too early.
	EarlyEnded Lie = "early"
)

// Profiles returns the profiles that a seed can select.
func Profiles() []Profile { return []Profile{Faults, Churn, Majority, Backup} }

// plan holds the parameters derived from a seed.
type plan struct {
	mode       Mode
	profile    Profile
	params     sealedview.Params
	stagger    time.Duration
	machines   int           // number started initially
	arrivals   time.Duration // period over which they start
	identities int
	ppm        int // maximum clock rate error, in parts per million
	drain      time.Duration
	room       int // the store's size limit, in members; 0 means none

	delays [maxMachines]time.Duration // each machine's removal delay

	latency      time.Duration
	storeLatency time.Duration
	lateAnswers  time.Duration // maximum extra delay of a write's response, during which others may see the write
	every        time.Duration // mean interval between faults
	lasts        time.Duration // mean duration of a fault
	faultPhase   time.Duration // length of the fault phase

	wrongWallClocks  bool
	stoppedWallClock bool // epochs increase by one, so forks have equal epochs
	pulls            bool // hosts ask for individual identities instead of waiting for barriers
	proofs           bool // processes have names, so their exits can be proven
	parents          bool // processes have parents that report their exits
	lie              Lie
}

// randomPlan generates a random plan.
func randomPlan(rng *rand.Rand, profile Profile, mode Mode) plan {
	p := plan{mode: mode, profile: profile, params: sealedview.Defaults()}
	rng.IntN(5) // unused, but the regression seeds depend on this draw
	p.machines = 3 + rng.IntN(maxMachines-2)
	if rng.IntN(4) == 0 {
		p.machines = 1 + rng.IntN(3)
	}
	p.identities, p.arrivals = 4+rng.IntN(13), 500*time.Millisecond
	p.scale(rng)
	p.stagger = between(rng, 0, 100*time.Millisecond)
	p.drain = between(rng, 0, 100*time.Millisecond)
	p.ppm = []int{0, 1000, 10_000, 10_000}[rng.IntN(4)]
	p.latency = between(rng, 50*time.Microsecond, 5*time.Millisecond)
	p.storeLatency = between(rng, 200*time.Microsecond, 10*time.Millisecond)
	p.every = between(rng, 100*time.Millisecond, 2*time.Second)
	p.lasts = between(rng, 50*time.Millisecond, 2*time.Second)
	p.faultPhase = between(rng, 10*time.Second, 30*time.Second)
	p.wrongWallClocks = rng.IntN(2) == 0
	p.stoppedWallClock = rng.IntN(3) == 0
	p.pulls = rng.IntN(2) == 0
	switch profile {
	case Churn:
		p.every = between(rng, 30*time.Millisecond, 300*time.Millisecond)
		p.params.Batch = between(rng, 0, 20*time.Millisecond)
	case Majority:
		p.params.Store = between(rng, 2*p.params.Lease, 4*time.Second)
		p.faultPhase += 10 * time.Second
	case Backup:
		p.every = between(rng, 200*time.Millisecond, 3*time.Second)
	case Full:
		p.room = 2 + rng.IntN(5)
		p.machines = min(p.room+1+rng.IntN(3), maxMachines)
	case Calm, Rolling:
		p.every = between(rng, 300*time.Millisecond, 5*time.Second)
		p.faultPhase, p.params = time.Minute, sealedview.Defaults()
		p.arrivals, p.lateAnswers = 10*time.Second, 100*time.Millisecond
	}
	if mode == Liveness {
		p.faultPhase = p.faultPhase / 2
	}
	return p
}

// scale sometimes shortens the lease and the suspicion timeout from their defaults.
// Safety must not depend on either.
func (p *plan) scale(rng *rand.Rand) {
	if rng.IntN(2) == 0 {
		p.params.Lease = between(rng, 200*time.Millisecond, time.Second)
		p.params.Renew = p.params.Lease / 4
		p.params.Margin = p.params.Lease / 50
		p.params.Suspect = p.params.Lease * 9 / 10
		p.params.Settle = p.params.Lease
	}
	if rng.IntN(3) == 0 {
		p.params.Suspect = between(rng, p.params.Renew+p.params.Renew/10, p.params.Suspect)
	}
}

// drawDelays gives the machines no removal delay, the same one, or each its own, as during a
// deploy. It has its own generator, so that the rest of a seed's plan doesn't depend on it.
func (p *plan) drawDelays(seed uint64) {
	rng := rand.New(rand.NewPCG(seed, 0xde1a7))
	draw := func() time.Duration {
		const longest = sealedview.MaxRemovalDelay
		return []time.Duration{0, between(rng, 0, longest).Round(time.Millisecond), longest}[rng.IntN(3)]
	}

	common := draw()
	differ := rng.IntN(3) == 0
	for i := range p.delays {
		p.delays[i] = common
		if differ {
			p.delays[i] = draw()
		}
	}
}

// faultFree reports whether the profile is free of faults.
func (p *plan) faultFree() bool { return p.profile == Calm || p.profile == Rolling }

// exceedsLimit reports whether a view with that many members is too large for the store.
func (p *plan) exceedsLimit(members int) bool { return p.room > 0 && members > p.room }

func between(rng *rand.Rand, low, high time.Duration) time.Duration {
	return low + time.Duration(rng.Int64N(int64(high-low)+1))
}

// String summarizes the plan in one line.
func (p plan) String() string {
	profile := string(p.profile)
	if p.room > 0 {
		profile += fmt.Sprintf(" at %d members", p.room)
	}
	return fmt.Sprintf("%s, %d machines, leases of %v, suspect %v, store %v, clocks ±%d ppm, latency %v, store %v, "+
		"a fault every %v for %v, %d identities, pulls %t, removal delays %v",
		profile, p.machines, p.params.Lease, p.params.Suspect, p.params.Store, p.ppm, p.latency, p.storeLatency,
		p.every, p.lasts, p.identities, p.pulls, p.delays)
}
