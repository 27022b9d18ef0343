package main

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/learner"
	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
	"github.com/protocluster/workshop/cmd/workshop/internal/report"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/cmd/workshop/internal/tooltest"
	"github.com/protocluster/workshop/internal/quick"
	"github.com/protocluster/workshop/internal/trace"
)

func TestSeenFailure_OutlastsALuckyPass(t *testing.T) {
	l, e := atWholeCluster(t)
	a := testApp(t)
	rn := a.runner
	a.term.Width = 200
	finish := func(r *suite.Result) string {
		tested, err := learner.TakeFingerprints(e)
		require.NoError(t, err)
		rn.recordAttempt(r, suite.Options{}, true, tested)
		require.NoError(t, rn.writeVerdict(r, true))
		text, err := a.term.Capture(func() error { return rn.printReport(r) })
		require.NoError(t, err)
		return text
	}
	failed := tooltest.ResultInRound(e, 5)
	page := filepath.Join(l.root, progress.Dir, "traces", "failure.html")
	require.NoError(t, os.MkdirAll(filepath.Dir(page), 0o750))
	require.NoError(t, (&trace.Trace{Seed: 3, Failure: &trace.Failure{}, Reference: &trace.Trace{Seed: 3}}).WriteFile(page))
	failed.First().TraceFile = page
	assert.NotContains(t, finish(failed), "still counts")

	// This copy of the course can't run its tests, so only the saved trace can be opened.
	l.run(0, "", "trace", "-compare=false", "-open=false", "whole-cluster").Has(report.PhraseOf(failed.First().Name), "failure.html")
	require.NoError(t, (&trace.Trace{Seed: 3}).WriteFile(page)) // as a replay does that passes
	saved, err := trace.ReadFile(rn.seenFailure(e).TraceFile)
	require.NoError(t, err)
	assert.NotNil(t, saved.Failure)
	assert.Nil(t, saved.Reference, "an earlier trace command added it")
	assert.Regexp(t, `(?s)failure still counts.*workshop trace whole-cluster`, finish(tooltest.PassingResult(e)))
	assert.Contains(t, learner.SavedVerdict(l.root, e.ID).Notes[0], "still counts")
	l.run(0, "", "trace", "-compare=false", "-open=false", "whole-cluster").Has("failure.html")
	l.run(1, "", "trace", "-seed", "2", "-open=false", "whole-cluster").Excludes("failure.html")
	l.run(1, "", "trace", "-run", "Round1", "-open=false", "whole-cluster").Excludes("failure.html")

	later := tooltest.ResultInRound(e, 6)
	later.First().TraceFile = page
	require.NoError(t, (&trace.Trace{Seed: 4, Failure: &trace.Failure{}}).WriteFile(page))
	tooltest.NewOutput(t, "a later round", finish(later)).Has(report.PhraseOf(failed.First().Name), "still counts").Excludes("that failure")
	assert.Equal(t, later.First().Name, rn.seenFailure(e).Name)

	l.replace(e.LearnerDir()+"/whole.go", "// Add your code here.", "_ = r")
	assert.NotContains(t, finish(tooltest.PassingResult(e)), "still counts")
	assert.Nil(t, rn.seenFailure(e))
}

// This enumerates the rule: only the latest failure's trace is reused, and a simulation that then passes gets a notice.
func TestSeenFailure_AfterAnyTwoRuns(t *testing.T) {
	_, e := tooltest.WholeCluster(t)
	rn := quietRunner(t)
	tested, err := learner.TakeFingerprints(e)
	require.NoError(t, err)
	page := filepath.Join(t.TempDir(), "failure.html")
	require.NoError(t, (&trace.Trace{Seed: 3, Failure: &trace.Failure{}}).WriteFile(page))
	const noRound, crashingRound, unseededRound = 7, 3, 1
	play := func(round int) *suite.Result {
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
		rn.recordAttempt(r, suite.Options{}, true, tested)
		return r
	}
	rounds := []int{unseededRound, 2, crashingRound, 5, noRound}
	for _, first := range rounds {
		for _, second := range rounds {
			rn.tracker.Update(e, func(record *progress.Record) { *record = progress.Record{} })
			before, after := play(first), play(second)
			assert.Equal(t, first < second && first != unseededRound, report.LuckNotice(after) != "", "rounds %d and %d", first, second)
			var want, opens string
			if latest := cmp.Or(after.First(), before.First()); latest != nil && latest.TraceFile != "" {
				want = latest.Name
			}
			if seen := rn.seenFailure(e); seen != nil && seen.TraceFile != "" {
				opens = seen.Name
			}
			assert.Equal(t, want, opens, "the saved trace after rounds %d and %d", first, second)
		}
	}
}

func TestLuckNotice_EndsEveryCommand(t *testing.T) {
	quick.Skip(t, "compiles and runs exercises")
	l := workshop(t)
	const tests = "exercises_test/chapter9/01_one/one_test.go"
	l.replace(tests, `"testing"`, `"math/rand/v2"; "testing"`)
	l.replace(tests, "s := story.Begin(t,", "story.Seeds(t, 1,")
	l.replace(tests, `terms.")`, `terms.", func(_ *testing.T, s *story.Story, _ *rand.Rand) {`)
	l.replace(tests, "\t}\n}", "\t}})\n}")
	l.run(0, "", "author", "stubs", "-compatible", "one")
	l.solve()
	l.replace(one, "n < 0", `n < 0 && os.Getenv("UNLUCKY") == ""`)
	l.replace(one, `"errors"`, `("errors"; "os")`)
	t.Setenv("UNLUCKY", "1")
	l.run(1, "", "test", "one").Excludes("still counts")
	t.Setenv("UNLUCKY", "")
	for _, command := range []string{"test chapter9", "test one", "test -run Do one", "replay 1 one", "trace -open=false -seed 1 one"} {
		var out strings.Builder
		run(t.Context(), strings.Fields(command), strings.NewReader(""), &out, &out)
		assert.Equal(t, 1, strings.Count(out.String(), `One failed "Do: rejects negative" earlier`), "%s:\n%s", command, &out)
	}
}
