package catch_test

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	catch "github.com/protocluster/workshop/chapters/chapter5/03_catch"
)

// again is the name of the subject that runs sameEachTime.
const again = "oldest-first-again"

// otherTimes appears in the failure from sameEachTime if only the times differ.
const otherTimes = "at different times"

// call records one call made by the learner's test.
type call struct {
	at       time.Duration // time since the first call
	what, id string
}

// notes is a Passivator that records the calls to it.
type notes struct {
	catch.Passivator
	first time.Time
	calls []call
}

func (n *notes) note(now time.Time, what, id string) {
	if n.first.IsZero() {
		n.first = now
	}
	n.calls = append(n.calls, call{at: now.Sub(n.first), what: what, id: id})
}

func (n *notes) Started(id string, now time.Time) {
	n.note(now, "Started", id)
	n.Passivator.Started(id, now)
}

func (n *notes) Deliver(id string, now time.Time) bool {
	n.note(now, "Deliver", id)
	return n.Passivator.Deliver(id, now)
}

func (n *notes) Handled(id string, now time.Time) {
	n.note(now, "Handled", id)
	n.Passivator.Handled(id, now)
}

func (n *notes) Sweep(now time.Time) []string {
	n.note(now, "Sweep", "")
	return n.Passivator.Sweep(now)
}

func (n *notes) Ended(id string) {
	now := n.first
	if len(n.calls) > 0 {
		now = n.first.Add(n.calls[len(n.calls)-1].at)
	}
	n.note(now, "Ended", id)
	n.Passivator.Ended(id)
}

// formatCalls formats the calls of one run, with or without their times, as one line per
// Passivator. Because a test may iterate over a map, it normalizes the order of the
// Passivators, and of simultaneous calls to the same method.
func formatCalls(run []*notes, times bool) string {
	var lines []string
	for _, n := range run {
		calls := slices.Clone(n.calls)
		for i := 0; i < len(calls); {
			same := i + 1
			for same < len(calls) && calls[same].what == calls[i].what && calls[same].at == calls[i].at {
				same++
			}
			slices.SortFunc(calls[i:same], func(a, b call) int { return cmp.Compare(a.id, b.id) })
			i = same
		}
		var line strings.Builder
		for _, c := range calls {
			if fmt.Fprintf(&line, "%s(%s) ", c.what, c.id); times {
				fmt.Fprintf(&line, "after %v ", c.at)
			}
		}
		lines = append(lines, line.String())
	}
	slices.Sort(lines)
	return strings.Join(lines, "\n")
}

// sameEachTime runs the learner's test twenty times, and fails if the runs differ.
func sameEachTime(t *testing.T) {
	var first []*notes
	for n := range 20 {
		var mu sync.Mutex // the test may have parallel subtests, each with its own Passivator
		var run []*notes
		t.Run("", func(t *testing.T) { // waits for parallel subtests
			t.Run("", func(t *testing.T) {
				catch.TestPassivator(t, func(idle time.Duration) catch.Passivator {
					mu.Lock()
					defer mu.Unlock()
					run = append(run, &notes{Passivator: open(flaws{})(idle)})
					return run[len(run)-1]
				})
			})
		})
		if n == 0 {
			first = run
		}
		switch {
		case formatCalls(run, false) != formatCalls(first, false):
			t.Fatalf("run %d made different calls than the first run", n+1)
		case formatCalls(run, true) != formatCalls(first, true):
			t.Fatalf("run %d made the same calls as the first run, but %s", n+1, otherTimes)
		}
	}
}
