package explore

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
)

const (
	maxFaults     = 3 // per random schedule
	confirmations = 5 // replays of a failing schedule
	// maxUnreliable is the number of failures that don't always replay after which the search
	// stops looking for one that does.
	maxUnreliable = 3
)

// A search is one call of Explore. It runs outside the bubbles, so its clock is real.
type search struct {
	t         *testing.T
	scenario  Scenario
	began     time.Time
	timeLimit time.Duration // zero means none
	crashes   *crashReporter
	logged    sync.Map // texts that have been written to the test log

	faultless trace           // of the first run
	points    []point         // reached without faults
	timers    timers          // those that were set without faults
	tooLong   []time.Duration // left out of Scenario.Outlast
	passed    []outcome
	tried     map[string]bool
	singles   int // placements of a single fault that have been tried
	missed    int // those among them whose point was not reached
	injected  map[action]int
	random    int    // random schedules that have been tried
	cutShort  string // why the search stopped early, if it found no failure

	failure    *outcome // the failure that replays best so far
	reproduced int      // number of its replays that failed too
	failures   int
}

// newSearch returns a search whose crash reporter the caller must stop.
func newSearch(t *testing.T, s Scenario) *search {
	t.Helper()
	e := &search{t: t, scenario: s, began: time.Now(), crashes: startCrashReporter(t), tried: map[string]bool{}, injected: map[action]int{}}
	if deadline, ok := t.Deadline(); ok {
		e.timeLimit = s.timeLimit(time.Until(deadline))
	}
	return e
}

// run runs the scenario once.
func (e *search) run(plan schedule) outcome {
	e.crashes.begin(plan)
	returned := false
	defer func() {
		if !returned { // the run has failed the test itself, as a data race does
			e.t.Logf("testkit: the test failed under schedule %v\nTo replay it, run:\n\n\t%s", plan, replayCommand(e.t.Name(), plan))
		}
	}()
	o := runTrial(e.t, e.scenario, plan, func(text string) {
		if _, again := e.logged.LoadOrStore(text, true); !again {
			e.t.Log(text)
		}
	})
	returned = true
	return o
}

func (e *search) explore() Report {
	first := e.try(schedule{})
	if first.err != nil {
		return e.report()
	}
	e.faultless, e.points, e.timers = first.trace, first.points, first.timers
	if len(e.points) == 0 {
		return Report{Failed: true, Text: "testkit: the scenario called no virtual actor, so there is nowhere to inject a fault"}
	}
	rng := rand.New(rand.NewPCG(e.scenario.Seed, 0)) //nolint:gosec // must be reproducible
	for _, f := range agenda(placements(e.points, e.scenario.Outlast), e.scenario.Random, e.scenario.runLimit()-1) {
		switch {
		case e.finished():
			return e.report()
		case f == injection{}:
			e.tryRandom(rng)
		default:
			e.trySingle(f)
		}
	}
	return e.report()
}

func (e *search) trySingle(f injection) {
	e.singles++
	if o := e.try(schedule{faults: []injection{f}}); len(o.injected) == 0 {
		e.missed++
	} else {
		e.injected[f.action]++
	}
}

func (e *search) tryRandom(rng *rand.Rand) {
	plan := e.extend(rng)
	for e.tried[plan.String()] {
		plan = e.extend(rng)
	}
	e.random++
	e.try(plan)
}

// finished reports whether the search must stop although there are schedules left.
func (e *search) finished() bool {
	switch limit := e.scenario.runLimit(); {
	case e.reproduced == confirmations || e.failures >= maxUnreliable:
		return true
	case 1+e.singles+e.random >= limit:
		needed, setting := 1+len(placements(e.points, e.scenario.Outlast))+e.scenario.Random, "Runs"
		if e.scenario.Runs == 0 {
			setting = fmt.Sprint("Budget to ", time.Duration(needed)*nominalRun)
		}
		e.cutShort = fmt.Sprintf("it needs %d runs and is limited to %d. Raise Scenario.%s or shorten the scenario", needed, limit, setting)
	case e.timeLimit > 0 && time.Since(e.began) > e.timeLimit:
		e.cutShort = "it gave up to avoid the timeout of go test. Raise -timeout or shorten the scenario"
	}
	return e.cutShort != ""
}

// extend derives a schedule from a run that passed, by either changing its order or adding a
// fault after its last one. Half of the added faults go to points that exist only because
// of an earlier fault, since recovery code is the least tested.
func (e *search) extend(rng *rand.Rand) schedule {
	from := e.passed[rng.IntN(len(e.passed))]
	later := from.points[from.lastFault:]
	recovery := slices.DeleteFunc(slices.Clone(later), func(p point) bool { return slices.Contains(e.points, p) })
	if len(recovery) > 0 && rng.IntN(2) == 0 {
		later = recovery
	}
	if len(later) == 0 || len(from.injected) == maxFaults || rng.IntN(3) == 0 {
		if rng.IntN(2) == 0 {
			from.injected = nil
		}
		return schedule{order: uint64(rng.Uint32()), faults: from.injected}
	}
	choices := placements(later, e.scenario.Outlast)
	return schedule{from.plan.order, append(slices.Clip(from.injected), choices[rng.IntN(len(choices))])}
}

// try runs plan. If it fails, try shrinks it and measures how reliably it replays.
func (e *search) try(plan schedule) outcome {
	e.tried[plan.String()] = true
	o := e.run(plan)
	if o.err == nil {
		passed := o
		passed.trace = nil
		e.passed = append(e.passed, passed)
		return o
	}
	small, reproduced := e.shrink(o), 0
	for range confirmations {
		if e.run(small.plan).sameFailure(small) {
			reproduced++
		}
	}
	small.race = reproduced == confirmations && len(small.plan.faults) == 0 && small.plan.order != 0
	if len(small.injected) > 0 {
		small.missing = small.trace.missing(e.faultless)
	}
	e.failures++
	if e.failure == nil || reproduced > e.reproduced {
		e.failure, e.reproduced = &small, reproduced
	}
	return o
}

// replay runs plan until it fails, because not everything in a run is deterministic.
func (e *search) replay(plan schedule) Report {
	var o outcome
	for i := 1; i <= confirmations; i++ {
		if o = e.run(plan); o.err != nil {
			return Report{Failed: true, Text: fmt.Sprintf("%v\n\nThe replay failed on attempt %d.%s", o, i, o.savePage(e.t))}
		}
	}
	for _, f := range plan.faults {
		if !slices.Contains(o.injected, f) {
			return Report{Incomplete: true, Text: fmt.Sprintf("testkit: the replay differed: it passed, but never injected %v. "+
				"Unset %s to search again.\n\n%v%s", f, replayVariable, o.trace, o.savePage(e.t))}
		}
	}
	return Report{Text: fmt.Sprintf("testkit: schedule %v passed %d times, and no other was tried.\n\n%v%s",
		plan, confirmations, o.trace, o.savePage(e.t))}
}

func (e *search) report() Report {
	if e.failure != nil {
		verdict := fmt.Sprintf("The schedule failed again in all %d replays.", confirmations)
		if e.reproduced < confirmations {
			verdict = fmt.Sprintf("The replay differed: the schedule failed again in only %d of %d replays. The failure also depends on "+
				"something that Explore does not control, such as random numbers or the goroutine scheduler.", e.reproduced, confirmations)
			e.failure.caveat = verdict
		}
		return Report{Failed: true, Text: fmt.Sprintf(
			"%v\n\nBefore stopping, Explore %s\n%s\nTo replay it, run:\n\n\t%s%s",
			e.failure, e.coverage(), verdict, replayCommand(e.t.Name(), e.failure.plan), e.failure.savePage(e.t))}
	}
	r := Report{Incomplete: e.cutShort != "" || 2*e.missed > e.singles, Text: "testkit: found no failure. Explore " + e.coverage()}
	if e.cutShort != "" {
		r.Text += "\nThe search is incomplete, because " + e.cutShort + "."
	}
	if e.missed > 0 {
		r.Text += fmt.Sprintf("\n%d of those faults were never injected, because their points did not recur. "+
			"Make the scenario use the same identities and messages in every run.", e.missed)
	}
	if len(e.tooLong) > 0 {
		r.Incomplete = true
		r.Text += fmt.Sprintf("\nThe search is incomplete, because a fault of %v is too long to simulate. "+
			"Remove it from Scenario.Outlast, and %s.", e.tooLong[0], skipAdvice)
	}
	r.Text += e.adviseOn(e.timers.short, "add it to Scenario.Outlast") + e.adviseOn(e.timers.long, skipAdvice)
	return r
}

// adviseOn returns a line about a timer of the scenario, or "" if Scenario.Outlast covers it.
func (e *search) adviseOn(timer time.Duration, advice string) string {
	listed := slices.Concat(e.scenario.Outlast, e.tooLong)
	if timer <= faultTime || slices.ContainsFunc(listed, func(d time.Duration) bool { return d >= timer }) {
		return ""
	}
	return fmt.Sprintf("\nNo fault outlasted the scenario's timer of %v. To look for races with it, %s.", timer, advice)
}

// coverage describes what has been tried, as a sentence without its subject.
func (e *search) coverage() string {
	if len(e.points) == 0 {
		return "ran the scenario only without faults."
	}
	var counts []string
	for _, a := range allActions() {
		if a != hold || len(e.scenario.Outlast) > 0 {
			counts = append(counts, fmt.Sprint(a, " ", e.injected[a]))
		}
	}
	return fmt.Sprintf("tried %d of %d single faults at %d points (%s) and %d of %d random schedules (seed %d) in %v.",
		e.singles, len(placements(e.points, e.scenario.Outlast)), len(e.points), strings.Join(counts, ", "),
		e.random, e.scenario.Random, e.scenario.Seed, time.Since(e.began).Round(time.Millisecond))
}
