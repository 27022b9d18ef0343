package runner

import (
	"cmp"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/learner"
	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
	"github.com/protocluster/workshop/cmd/workshop/internal/report"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/cmd/workshop/internal/tooltest"
	"github.com/protocluster/workshop/internal/trace"
)

// This enumerates the rule: only the latest failure's trace is reused, and a simulation that then passes gets a notice.
func TestSeenFailure_AfterAnyTwoRuns(t *testing.T) {
	_, e := tooltest.WholeCluster(t)
	rn := quietRunner(t)
	tested, err := learner.TakeFingerprints(e)
	require.NoError(t, err)
	page := filepath.Join(t.TempDir(), "failure.html")
	require.NoError(t, (&trace.Trace{Seed: 3, Failure: &trace.Failure{}}).WriteFile(page))
	const noRound, crashingRound, unseededRound = 7, 3, 1
	play := func(round int) *report.Verdict {
		r := tooltest.ResultInRound(e, round)
		switch round {
		case noRound:
			r = tooltest.PassingResult(e)
		case crashingRound:
			r.Tests = r.Tests[:slices.Index(r.Tests, r.First())+1]
			r.First().Seed, r.First().Output = 1, []string{"panic: close of closed channel"}
		case unseededRound:
		default:
			r.First().TraceFile = page
		}
		v := rn.Judge(r, "")
		rn.RecordAttempt(v, suite.Options{}, tested)
		return v
	}
	rounds := []int{unseededRound, 2, crashingRound, 5, noRound}
	for _, first := range rounds {
		for _, second := range rounds {
			rn.tracker.Update(e, func(record *progress.Record) { *record = progress.Record{} })
			before, after := play(first), play(second)
			assert.Equal(t, first < second && first != unseededRound, after.Earlier != nil, "rounds %d and %d", first, second)
			var want, opens string
			if latest := cmp.Or(after.First(), before.First()); latest != nil && latest.TraceFile != "" {
				want = latest.Name
			}
			if seen := rn.SeenFailure(e); seen != nil && seen.TraceFile != "" {
				opens = seen.Name
			}
			assert.Equal(t, want, opens, "the saved trace after rounds %d and %d", first, second)
		}
	}
}
