// Package explore implements testkit.Explore.
//
// schedule.go defines the faults, search.go chooses them, and trial.go runs one schedule, using faultpoints.go to
// intercept messages, inflight.go to order them, and inject.go to start and end the faults. shrink.go simplifies a failure.
package explore

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"slices"
	"testing"
	"time"

	page "github.com/protocluster/workshop/internal/trace"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/testkit/internal/rig"
)

// replayVariable is the environment variable that holds a schedule to replay.
const replayVariable = "TESTKIT_REPLAY"

// Simulating an hour takes a few seconds, and a search has dozens of runs. It therefore suggests faults of up
// to longestAdvised, and attempts those of up to longestSimulated.
const longestAdvised, longestSimulated = time.Hour, 6 * time.Hour

// skipAdvice is the advice for a longer time.
const skipAdvice = "test it with testkit.Run and Cluster.Skip, or let the scenario configure a shorter time"

// A Scenario is a testkit.Scenario, whose options have become Start.
type Scenario struct {
	Claim      string
	Kinds      func(store state.Store) []cluster.Kind
	Run, Check func(ctx context.Context, client *cluster.Cluster) error
	Members    int
	Start      rig.Start
	Settle     time.Duration
	Random     int
	Seed       uint64
	Outlast    []time.Duration
	Runs       int
	Budget     time.Duration
	MustFinish bool
}

// Test implements testkit.Explore.
func Test(t *testing.T, s Scenario) {
	t.Helper()
	replay := os.Getenv(replayVariable)
	switch r := Search(t, s, replay); {
	case r.Failed:
		t.Attr(page.LogAttr, "begin")
		t.Error(r.Text)
		t.Attr(page.LogAttr, "end")
	case r.Incomplete && s.MustFinish && replay == "":
		t.Error(r.Text)
	case r.Incomplete:
		if replay == "" {
			warn(t, r.Text)
		}
		t.Skip(r.Text)
	default:
		t.Log(r.Text)
	}
}

// A Report is the result of an exploration.
type Report struct {
	Failed, Incomplete bool
	Text               string
}

// Search runs the search. If replay is not empty, it runs only that schedule.
func Search(t *testing.T, s Scenario, replay string) Report {
	t.Helper()
	switch {
	case s.Kinds == nil || s.Run == nil || s.Check == nil:
		return Report{Failed: true, Text: "testkit: a Scenario needs Kinds, Run and Check"}
	case s.Members < 0 || s.Settle < 0 || s.Runs < 0 || s.Budget < 0:
		return Report{Failed: true, Text: "testkit: the Scenario's Members, Settle, Runs or Budget is negative; use 0 for the default"}
	case len(s.Outlast) > 0 && slices.Min(s.Outlast) <= 0:
		return Report{Failed: true, Text: "testkit: the durations in the Scenario's Outlast must be positive"}
	case s.Settle > longestSimulated:
		return Report{Failed: true,
			Text: fmt.Sprintf("testkit: the Scenario's Settle of %v is too long to simulate; %s", s.Settle, skipAdvice)}
	}
	s.Members, s.Random = cmp.Or(s.Members, 3), max(0, cmp.Or(s.Random, 50))
	s.Settle, s.Outlast = cmp.Or(s.Settle, 15*time.Second), slices.Compact(slices.Sorted(slices.Values(s.Outlast)))
	feasible, _ := slices.BinarySearch(s.Outlast, longestSimulated+1)
	tooLong := s.Outlast[feasible:]
	s.Outlast = s.Outlast[:feasible]
	e := newSearch(t, s)
	e.tooLong = tooLong
	defer e.crashes.stop()
	if replay == "" {
		return e.explore()
	}
	plan, err := parseSchedule(replay)
	if err != nil {
		return Report{Failed: true, Text: fmt.Sprintf("testkit: invalid %s: %v", replayVariable, err)}
	}
	return e.replay(plan)
}
