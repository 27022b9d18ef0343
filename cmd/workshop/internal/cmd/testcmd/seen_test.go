package testcmd_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/cli/clitest"
	"github.com/protocluster/workshop/cmd/workshop/internal/cmd/testcmd"
	"github.com/protocluster/workshop/cmd/workshop/internal/fixture"
	"github.com/protocluster/workshop/cmd/workshop/internal/learner"
	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
	"github.com/protocluster/workshop/cmd/workshop/internal/report"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/cmd/workshop/internal/tooltest"
	"github.com/protocluster/workshop/internal/trace"
)

func TestSeenFailure_OutlastsALuckyPass(t *testing.T) {
	root, e := tooltest.WholeCluster(t)
	a := clitest.App(t)
	rn := a.Runner
	a.Term.Width = 200
	finish := func(r *suite.Result) string {
		tested, err := learner.TakeFingerprints(e)
		require.NoError(t, err)
		v := rn.Judge(r, "")
		rn.RecordAttempt(v, suite.Options{}, tested)
		require.NoError(t, rn.Save(v))
		return v.Fit(a.Term, 0)
	}
	showTrace := func(succeeds bool, args ...string) tooltest.Output {
		a := clitest.App(t)
		text, err := a.Term.Capture(func() error { return testcmd.Trace(t.Context(), a, args) })
		assert.Equal(t, succeeds, err == nil, "trace %q: %v", args, err)
		return tooltest.NewOutput(t, "workshop trace", fmt.Sprintln(text, err))
	}
	failed := tooltest.ResultInRound(e, 5)
	page := filepath.Join(root, progress.Dir, "traces", "failure.html")
	require.NoError(t, os.MkdirAll(filepath.Dir(page), 0o750))
	require.NoError(t, (&trace.Trace{Seed: 3, Failure: &trace.Failure{}, Reference: &trace.Trace{Seed: 3}}).WriteFile(page))
	failed.First().TraceFile = page
	assert.NotContains(t, finish(failed), "still counts")

	// This copy of the course can't run its tests, so only the saved trace can be opened.
	showTrace(true, "-compare=false", "-open=false", "whole-cluster").Has(report.PhraseOf(failed.First().Name), "failure.html")
	require.NoError(t, (&trace.Trace{Seed: 3}).WriteFile(page)) // as a replay does that passes
	saved, err := trace.ReadFile(rn.SeenFailure(e).TraceFile)
	require.NoError(t, err)
	assert.NotNil(t, saved.Failure)
	assert.Nil(t, saved.Reference, "an earlier trace command added it")
	assert.Regexp(t, `(?s)failure still counts.*workshop trace whole-cluster`, finish(tooltest.PassingResult(e)))
	assert.Contains(t, learner.SavedVerdict(root, e.ID).Notes[0], "still counts")
	showTrace(true, "-compare=false", "-open=false", "whole-cluster").Has("failure.html")
	showTrace(false, "-seed", "2", "-open=false", "whole-cluster").Excludes("failure.html")
	showTrace(false, "-run", "Round1", "-open=false", "whole-cluster").Excludes("failure.html")

	later := tooltest.ResultInRound(e, 6)
	later.First().TraceFile = page
	require.NoError(t, (&trace.Trace{Seed: 4, Failure: &trace.Failure{}}).WriteFile(page))
	tooltest.NewOutput(t, "a later round", finish(later)).Has(report.PhraseOf(failed.First().Name), "still counts").Excludes("that failure")
	assert.Equal(t, later.First().Name, rn.SeenFailure(e).Name)

	fixture.Replace(t, root, e.LearnerDir()+"/whole.go", "// Add your code here.", "_ = r")
	assert.NotContains(t, finish(tooltest.PassingResult(e)), "still counts")
	assert.Nil(t, rn.SeenFailure(e))
}
