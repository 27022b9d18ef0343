package runner

import (
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/fixture"
	"github.com/protocluster/workshop/cmd/workshop/internal/learner"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
	"github.com/protocluster/workshop/cmd/workshop/internal/tooltest"
)

func TestVerdict_FollowsTheLatestRun(t *testing.T) {
	root := tooltest.Workshop(t)
	rn := quietRunner(t)
	fixture.Write(t, root, "trace.html", "the trace")
	const maxOutput = 64_000
	test := &suite.Test{Name: "TestDo_RejectsNegative", Ended: suite.Failed, TraceFile: "trace.html",
		Output: []string{"\x1b[2Jfirst", strings.Repeat("é", maxOutput), "last"}}
	r := &suite.Result{Exercise: rn.course.Exercises()[0], Ended: suite.Failed, Tests: []*suite.Test{test}}
	failed := rn.Judge(r, "")
	failed.Causes = []string{"a cause"}
	require.NoError(t, rn.Save(failed))
	v := learner.SavedVerdict(root, "9.1")
	assert.Contains(t, v.Notes, "In your code: a cause")
	assert.False(t, v.Passed)
	assert.Equal(t, "0 of 1 tests pass", v.Summary)
	assert.Regexp(t, `(?s)\nfirst\n.*\nlast\n`, v.Output)
	assert.NotContains(t, v.Output, string(utf8.RuneError))
	assert.LessOrEqual(t, len(v.Output), maxOutput)
	assert.Equal(t, "the trace", fixture.Read(t, root, ".workshop/verdicts/9.1.html"))

	r.Ended = suite.Passed
	test.Ended = suite.Passed
	for _, modified := range []string{"The tests were edited.", ""} {
		require.NoError(t, rn.Save(rn.Judge(r, modified)))
		assert.Equal(t, modified == "", learner.SavedVerdict(root, "9.1").Passed)
		assert.NoFileExists(t, ".workshop/verdicts/9.1.html")
	}
}

func TestVerdict_NamesTheRound(t *testing.T) {
	root, e := tooltest.WholeCluster(t)
	fixture.Replace(t, root, e.LearnerDir()+"/whole.go", "// Add your code here.", "_ = r")
	failRound := func(round int) {
		rn := quietRunner(t)
		require.NoError(t, rn.Save(rn.Judge(tooltest.ResultInRound(e, round), "")))
	}
	failRound(4)
	v := learner.SavedVerdict(root, e.ID)
	assert.Contains(t, v.Summary, "round 4 of 6, ")
	assert.NotContains(t, v.Output, "passed before")

	failRound(1)
	v = learner.SavedVerdict(root, e.ID)
	const notice = "Round 1 passed before. Any changes for round 4 are the likely cause."
	assert.Contains(t, v.Output, "round 4 of 6, 0 of")
	assert.Contains(t, v.Output, notice+"\nReread "+e.Page()+"#round-4-move\n")
	assert.Contains(t, v.Notes, notice)
	assert.Equal(t, "round-4-move", v.Report.Section)

	failRound(7)
	failRound(2)
	v = learner.SavedVerdict(root, e.ID)
	assert.Contains(t, v.Summary, "round 2 of 6, ", "after the last round, the learner works on whichever fails")
	assert.NotContains(t, v.Output, "passed before")
}

func TestVerdict_RepeatsTheRoundAfterALongReport(t *testing.T) {
	_, e := tooltest.WholeCluster(t)
	var out strings.Builder
	quietRunner(t).Judge(tooltest.ResultInRound(e, 3), "").RepeatRound(&terminal.Terminal{Out: &out})
	assert.Regexp(t, `^\nWhole cluster: round 3 of 6, \d+ of \d+ tests pass\n$`, out.String())
}
