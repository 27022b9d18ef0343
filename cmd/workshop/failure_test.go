package main

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/internal/trace"
)

func TestSeenFailure_OutlastsALuckyPass(t *testing.T) {
	l, e := atWholeCluster(t)
	rn := quietRunner(t, l)
	finish := func(r *suite.Result) string {
		tested, err := takeFingerprints(e)
		require.NoError(t, err)
		rn.recordAttempt(r, suite.Options{}, true, tested)
		require.NoError(t, rn.writeVerdict(r, true))
		return savedVerdict(l.root, e.ID).Output
	}
	failed := resultInRound(e, 5)
	page := rn.savedFile(filepath.Join("traces", "failure.html"))
	require.NoError(t, os.MkdirAll(filepath.Dir(page), 0o750))
	require.NoError(t, (&trace.Trace{Seed: 3, Failure: &trace.Failure{}, Reference: &trace.Trace{Seed: 3}}).WriteFile(page))
	failed.First().TraceFile = page
	assert.NotContains(t, finish(failed), "still counts")

	// This copy of the course can't run its tests, so only the saved trace can be opened.
	l.run(0, "", "trace", "-compare=false", "-open=false", "whole-cluster").has(words(failed.First().Name), "failure.html")
	require.NoError(t, (&trace.Trace{Seed: 3}).WriteFile(page)) // as a replay does that passes
	saved, err := trace.ReadFile(rn.seenFailure(e).TraceFile)
	require.NoError(t, err)
	assert.NotNil(t, saved.Failure)
	assert.Nil(t, saved.Reference, "an earlier trace command added it")
	assert.Regexp(t, `(?s)failure still counts.*workshop trace whole-cluster`, finish(passingResult(e)))
	assert.Contains(t, savedVerdict(l.root, e.ID).Notes[0], "still counts")
	l.run(0, "", "trace", "-compare=false", "-open=false", "whole-cluster").has("failure.html")
	l.run(1, "", "trace", "-seed", "2", "-open=false", "whole-cluster").excludes("failure.html")
	l.run(1, "", "trace", "-run", "Round1", "-open=false", "whole-cluster").excludes("failure.html")

	later := resultInRound(e, 6)
	later.First().TraceFile = page
	require.NoError(t, (&trace.Trace{Seed: 4, Failure: &trace.Failure{}}).WriteFile(page))
	output{t, "a later round", finish(later)}.has(words(failed.First().Name), "still counts").excludes("that failure")
	assert.Equal(t, later.First().Name, rn.seenFailure(e).Name)

	l.replace(e.LearnerDir()+"/whole.go", "// Add your code here.", "_ = r")
	assert.NotContains(t, finish(passingResult(e)), "still counts")
	assert.Nil(t, rn.seenFailure(e))
}

// This enumerates the rule: the latest failure is remembered, and a run in which its test passes says that it still counts.
func TestSeenFailure_AfterAnyTwoRuns(t *testing.T) {
	l, e := atWholeCluster(t)
	rn := quietRunner(t, l)
	tested, err := takeFingerprints(e)
	require.NoError(t, err)
	page := filepath.Join(t.TempDir(), "failure.html")
	require.NoError(t, (&trace.Trace{Seed: 3, Failure: &trace.Failure{}}).WriteFile(page))
	const noRound, crashingRound = 7, 3
	play := func(round int) *suite.Result {
		r := resultInRound(e, round)
		switch round {
		case noRound:
			r = passingResult(e)
		case crashingRound:
			r.Tests = r.Tests[:slices.Index(r.Tests, r.First())+1]
			r.First().Seed, r.First().Output = 1, []string{"panic: close of closed channel"}
		default:
			r.First().TraceFile = page
		}
		rn.recordAttempt(r, suite.Options{}, true, tested)
		return r
	}
	rounds := []int{2, crashingRound, 5, noRound}
	for _, first := range rounds {
		for _, second := range rounds {
			rn.tracker.update(e, func(record *progress.Record) { *record = progress.Record{} })
			before, after := play(first), play(second)
			assert.Equal(t, first < second, luckNotice(after) != "", "rounds %d and %d", first, second)
			latest, seen := cmp.Or(after.First(), before.First()), rn.seenFailure(e)
			if assert.Equal(t, latest == nil, seen == nil) && seen != nil {
				assert.Equal(t, latest.Name, seen.Name, "rounds %d and %d", first, second)
				assert.Equal(t, latest.TraceFile == "", seen.TraceFile == "", "rounds %d and %d", first, second)
			}
		}
	}
}
