package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/cli/clitest"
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
	a := clitest.App(t)
	rn := a.Runner
	a.Term.Width = 200
	finish := func(r *suite.Result) string {
		tested, err := learner.TakeFingerprints(e)
		require.NoError(t, err)
		rn.RecordAttempt(r, suite.Options{}, true, tested)
		require.NoError(t, rn.WriteVerdict(r, true))
		text, err := a.Term.Capture(func() error { return rn.PrintReport(r) })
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
	saved, err := trace.ReadFile(rn.SeenFailure(e).TraceFile)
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
	assert.Equal(t, later.First().Name, rn.SeenFailure(e).Name)

	l.replace(e.LearnerDir()+"/whole.go", "// Add your code here.", "_ = r")
	assert.NotContains(t, finish(tooltest.PassingResult(e)), "still counts")
	assert.Nil(t, rn.SeenFailure(e))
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
