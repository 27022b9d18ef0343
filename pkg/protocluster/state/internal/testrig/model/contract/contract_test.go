package contract_test

import (
	"fmt"
	"os"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/protocluster/workshop/internal/soak"
)

// notable lists histories that every run includes, because a small sample is likely to miss their cases.
var notable = []string{
	"state healthy@5 plain:flaky:retry",
	"journal healthy@5 plain:panic:retry",
	"state healthy@5 posted:flaky:replace",
	"state healthy@5 plain:write plain:erasefail:replace",
	"state healthy@5 plain:write:twice",
	"state healthy@5 keyed:write:veto",
	"state lostreply@5 keyed:write:limit",
	"state lostlease@5 keyed:wait",
	"state healthy@5 hasty:wait",
	"state lapse@5 keyed:waitflaky",
	"state move@5 doubled:waitflaky",
	"journal straggler@5 keyed:write plain:erase",
	"journal+unique pruned@5 posted:erase plain@2000:write",
	"journal prunedlease@5 posted:erase keyed@400:wait",
	"state cutoff@5 plain:write",
	"state crash@5 plain:direct",
	"state/impatient unready@5 posted:find",
	"state/impatient healthy@5 posted:broken posted:write",
	"journal healthy@5 self:erase self:write posted:write recurring:write",
	"state healthy@5 renewed:slow plain:every20 plain@21000:every20 plain@45000:cancel",
}

const (
	labSize    = 50 // histories that share a cluster
	maxUnlucky = 3  // innocent calls in a lab that may be parked beside a killer
	maxReports = 10 // failures that are printed without -v
)

// selection returns the histories for the current kind of run.
func selection(t *testing.T) (histories []history) {
	t.Helper()
	for _, text := range notable {
		histories = append(histories, parseHistory(t, text))
	}
	for _, p := range plants {
		histories = append(histories, parseHistory(t, p.history))
	}
	turn := soak.Turn(t)
	switch {
	case !soak.Long():
		return append(histories, sample(0, 300)...)
	case os.Getenv("EXPLORE") == "all":
		return slices.Concat(histories, singleCalls(turn), sample(turn, 20_000), sampleSetups(turn, 16, labSize))
	}
	return slices.Concat(histories, sample(turn, 2000), sampleSetups(turn, 1, 10))
}

// TestHistories checks the invariants of many histories. If HISTORY is set, it runs only that one.
func TestHistories(t *testing.T) {
	if text := os.Getenv("HISTORY"); text != "" {
		trace := runHistories(t, []history{parseHistory(t, text)}, bug{})[0]
		t.Log("\n" + trace.timeline())
		for name, violation := range trace.violations() {
			t.Errorf("%s: %s", name, violation)
		}
		return
	}
	all, alike := selection(t), make(map[string][]history)
	var killers int
	for _, h := range all {
		name := fmt.Sprintf("%s,filters=%t,setup=%s", h.fault, h.hasFilter(), h.setup)
		if h.killer() >= 0 {
			killers++
		}
		if h.fault == poisoned { // each killer shares a lab with the histories that follow it
			name += fmt.Sprint(",killer=", killers)
		}
		alike[name] = append(alike[name], h)
	}
	t.Log(len(all), "histories")
	var reports atomic.Int64
	for name, histories := range alike {
		for histories := range slices.Chunk(histories, labSize) {
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				traces := runHistories(t, histories, bug{})
				checkLuck(t, traces)
				for _, trace := range traces {
					for name, violation := range trace.violations() {
						if reports.Add(1) <= maxReports || testing.Verbose() {
							t.Errorf("%s: %s; rerun: HISTORY='%v' go test -run '^TestHistories$' -v", name, violation, trace.history)
						}
					}
				}
			})
		}
	}
}

// checkLuck fails the test if more than maxUnlucky innocent calls of one lab were parked beside a killer.
func checkLuck(t *testing.T, traces []*trace) {
	t.Helper()
	var unlucky []string
	for _, trace := range traces {
		for i := range trace.calls {
			if trace.isUnlucky(i) {
				unlucky = append(unlucky, fmt.Sprintf("%s of %v", callName(i), trace.history))
			}
		}
	}
	if len(unlucky) > maxUnlucky {
		t.Errorf("the backoff has not separated these calls from the one that crashes their member: %q", unlucky)
	}
}

// TestSample_MostlyUsesTheDefaults guards against a change that leaves the default retries, or parking, to few histories.
func TestSample_MostlyUsesTheDefaults(t *testing.T) {
	for seed := range uint64(4) {
		const n = 300
		others := len(slices.DeleteFunc(sample(seed, n), func(h history) bool { return h.setup == "" }))
		if others < n/10 || others > n*2/5 {
			t.Errorf("seed %d: %d of %d histories are impatient, want about a quarter", seed, others, n)
		}
	}
}

// TestHandlerRunsAgain shows that the repeat which line 9 permits does happen.
func TestHandlerRunsAgain(t *testing.T) {
	trace := runHistories(t, []history{parseHistory(t, "state crash@5 posted:direct")}, bug{})[0]
	if effects := trace.effects(operation{}); len(trace.visits) != 2 || len(effects) != 1 {
		t.Errorf("%v made direct calls and %v took effect, want two and one\n%s", trace.visits, effects, trace.timeline())
	}
}
