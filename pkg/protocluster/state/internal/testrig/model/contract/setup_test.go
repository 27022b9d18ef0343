package contract_test

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/state"
)

// A setup is what the kinds of a lab have besides state.Durable. The empty setup is nothing more.
type setup string

const (
	impatient setup = "impatient" // a failing call is parked after patience, instead of a week
	limited   setup = "limited"   // the method has a limit
	paused    setup = "paused"    // it is paused from before the fault until after it
	spring    setup = "spring"    // the clocks go forward
	autumn    setup = "autumn"    // the clocks go back
)

var setups = []setup{"", impatient, limited, paused, spring, autumn}

const patience = 3 * time.Second

var limit = state.Limit{InProgress: 2, PerSecond: 4}

// A pause begins pausedBefore the fault, and ends pausedAfter it. A member may take pauseLag to notice it.
const pausedBefore, pausedAfter, pauseLag = 1500 * time.Millisecond, 20 * time.Second, time.Second

// controls are the promises of limits, pauses, stays and pruning. They only delay calls, so the ten lines hold as well.
var controls = []invariant{
	{"LimitHolds", limitHolds},
	{"PauseHolds", pauseHolds},
	{"WaitingEnds", waitingEnds},
	{"WaitingIsNoFailure", waitingIsNoFailure},
	{"RunningCallsFinish", runningCallsFinish},
	{"PruningLosesNothing", pruningLosesNothing},
}

// A limit bounds the attempts in progress and their rate, for all identities together. A fault may double the load, and a
// busy grain may bunch the calls that are in progress.
func limitHolds(t *trace, require requireFunc) {
	if t.setup != limited {
		return
	}
	for i, a := range t.labAttempts {
		factor, inProgress := 1, 1
		if t.isDisturbed(a.at) {
			factor = 2
		}
		for j, earlier := range t.labAttempts[:i] {
			if earlier.ended.After(a.at) {
				inProgress++
			}
			span := a.at.Sub(earlier.at)
			most := float64(factor) * (1 + float64(limit.InProgress) + span.Seconds()*limit.PerSecond)
			outlastsFault := t.isDisturbed(earlier.at) && factor == 1
			require(float64(i-j+1) <= most || outlastsFault, "%d attempts began in the %v up to %v", i-j+1, span, a)
		}
		require(inProgress <= factor*limit.InProgress, "%d attempts were in progress with %v", inProgress, a)
	}
}

// No attempt begins during a pause.
func pauseHolds(t *trace, require requireFunc) {
	for _, a := range t.attempts {
		since := a.at.Sub(t.faultAt)
		require(t.setup != paused || since < pauseLag-pausedBefore || since >= pausedAfter, "%v began during the pause", a)
	}
}

// A call that has waited for a limit or a pause starts soon, rather than when the cluster next restarts.
func waitingEnds(t *trace, require requireFunc) {
	for _, a := range t.attempts {
		waits := (t.setup == limited || t.setup == paused) && a.due.Before(t.start.Add(time.Hour))
		require(!waits || a.at.Sub(t.start) < time.Hour, "%v was left waiting", a)
	}
}

// A call has not been failing before its first attempt, however long it has waited.
func waitingIsNoFailure(t *trace, require requireFunc) {
	for i, a := range t.attempts {
		retried := slices.ContainsFunc(t.attempts[:i], func(earlier *attempt) bool { return earlier.id == a.id })
		require(retried || a.failingFor == 0, "%v is the first, but has been failing for %v", a, a.failingFor)
	}
}

// A planned change of members cuts no work short that fits the drain time. Another call's failure may, if it restarts the grain.
// So may a filter that runs the handler again.
func runningCallsFinish(t *trace, require requireFunc) {
	failures := t.runsWhere(func(r *run) bool { return !r.succeeded })
	if !t.fault.isPlanned() || len(failures) > 0 || t.hasFilter() {
		return
	}
	for _, a := range t.attempts {
		require(!a.canceled || shapes[t.calls[a.call].shape].awaits > drainTime, "%v was interrupted", a)
	}
}

// The deletion of an active grain's empty record doesn't make a save fail. A filter may discard a run that has succeeded.
func pruningLosesNothing(t *trace, require requireFunc) {
	if t.fault != pruned || t.hasFilter() {
		return
	}
	for _, r := range t.runsWhere(func(r *run) bool { return r.succeeded && !r.duplicate && len(r.wrote) > 0 }) {
		require(r.isSaved(), "%v has succeeded, but is not saved", r)
	}
}

// recovery is how long after a fault the cluster may take to work normally.
const recovery = 15 * time.Second

func (t *trace) isDisturbed(at time.Time) bool {
	return t.fault != healthy && !at.Before(t.faultAt) && at.Sub(t.faultAt) < recovery
}

// sampleSetups returns the histories of some rounds. A round has a lab of n histories for each setup that is patient, and one with a killer.
// Successive rounds and seeds take the faults in turn.
func sampleSetups(seed uint64, rounds, n int) (histories []history) {
	random := rand.New(rand.NewPCG(seed, 2))
	usable := []fault{crash, move, down, lostLease, unconfirmed, healthy, lapse, lostReply, handOver, stayCrash, stayLapse}
	for round := range rounds {
		for i, s := range []setup{"", limited, paused, spring, autumn} {
			draw, f := drawBacklog, usable[(int(seed)+round+i*i)%len(usable)]
			if s != limited && s != paused {
				draw = drawRenewals
			}
			for range n {
				histories = append(histories, draw(random, history{kind: pick(random, kinds), setup: s, fault: f}))
			}
		}
		for i := range n {
			h := drawBacklog(random, history{kind: pick(random, kinds), fault: poisoned})
			if i == 0 {
				h.calls[0].shape = "kill"
			}
			histories = append(histories, h)
		}
	}
	return histories
}

// drawBacklog gives h up to four posted and scheduled calls. They are due at once, and the fault comes before or amid their attempts.
func drawBacklog(random *rand.Rand, h history) history {
	h.lead = pick(random, leads)
	if h.fault != poisoned {
		h.lead += pick(random, []int{0, 1000, 2000})
	}
	byPeer := pick(random, []arrival{posted, posted, overtaken})
	for range 1 + random.IntN(4) {
		h.calls = append(h.calls, call{
			arrival: pick(random, []arrival{byPeer, byPeer, self, delayed, scheduled, recurring}),
			shape:   pick(random, []string{"write", "flaky", "final", "panic", "await", "awaitlong", "awaitflaky"}),
		})
	}
	return h
}

// drawRenewals gives h a schedule, and requests that set and cancel it just before, at, just after and between its times.
func drawRenewals(random *rand.Rand, h history) history {
	offsets := []int{1000, 10_000, 19_985, 19_998, 20_010, 25_000, 31_000, 39_997, 40_010, 45_000}
	handlers := []string{"write", "flaky", "final", "awaitlong", "stubborn", "slow"}
	first, edits := "nightly", []string{"nightly", "nightly", "cancel"}
	h.lead = 20_000 + pick(random, leads[:2]) // amid the call for the night on which the clocks change
	if nights(h.setup) == nil {
		first, edits = "every20", []string{"every10", "every20", "every20", "later", "cancel", "cancel"}
		h.lead = pick(random, append(offsets, 20_000, 20_000, 40_000)) + pick(random, leads[:2])
	}
	h.calls = []call{{arrival: renewed, shape: pick(random, append(handlers, first, pick(random, edits)))}, {arrival: plain, shape: first}}
	for range 1 + random.IntN(3) {
		h.calls = append(h.calls, call{arrival: plain, shape: pick(random, edits), offset: pick(random, offsets)})
	}
	slices.SortStableFunc(h.calls, func(a, b call) int { return cmp.Compare(a.offset, b.offset) })
	if nights(h.setup) == nil { // or it would never be quiet
		h.calls = append(h.calls, call{arrival: plain, shape: "cancel", offset: 75_000})
	}
	return h
}
