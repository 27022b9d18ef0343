package main

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
)

func passingResult(e *course.Exercise) *suite.Result {
	r := &suite.Result{Exercise: e, Ended: suite.Passed}
	for _, name := range e.Tests {
		r.Tests = append(r.Tests, &suite.Test{Name: name, Ended: suite.Passed})
	}
	return r
}

func TestVerdict_NamesTheRound(t *testing.T) {
	l, e := atWholeCluster(t)
	l.replace(e.LearnerDir()+"/whole.go", "// Add your code here.", "_ = r")
	failRound(t, l, e, 4)
	v := savedVerdict(l.root, e.ID)
	assert.Contains(t, v.Summary, "round 4 of 6, ")
	assert.NotContains(t, v.Output, "passed before")

	failRound(t, l, e, 1)
	v = savedVerdict(l.root, e.ID)
	const notice = "Round 1 passed before. Any changes for round 4 are the likely cause."
	assert.Contains(t, v.Output, "round 4 of 6, 0 of")
	assert.Contains(t, v.Output, notice+"\nReread "+e.Page()+"#round-4-move\n")
	assert.Contains(t, v.Notes, notice)
	assert.Equal(t, "round-4-move", v.Report.Section)

	failRound(t, l, e, 7)
	failRound(t, l, e, 2)
	v = savedVerdict(l.root, e.ID)
	assert.Contains(t, v.Summary, "round 2 of 6, ", "after the last round, the learner works on whichever fails")
	assert.NotContains(t, v.Output, "passed before")
}

func TestWatch_NamesTheRound(t *testing.T) {
	l, e := atWholeCluster(t)
	l.replace(e.LearnerDir()+"/whole.go", "// Add your code here.", "_ = r")
	failRound(t, l, e, 4)
	w := &watcher{app: l.app()}
	w.term.width = 100
	r := resultInRound(e, 1)
	r.Earlier = &suite.Test{Name: e.Tests[1]}
	report, err := w.fitReport(r, 100)
	require.NoError(t, err)
	output{t, "watch", report}.has("round 4 of 6, ", "Round 1 passed before", "still counts")

	r.Partial = true
	assert.NotContains(t, summarize(r, true), "round", "a pattern may have left out earlier rounds")
}

func TestVerdict_AnnouncesEachRoundOnce(t *testing.T) {
	l, e := atWholeCluster(t)
	l.replace(e.LearnerDir()+"/whole.go", "// Add your code here.", "_ = r")
	failRound(t, l, e, 1)
	assert.NotContains(t, savedVerdict(l.root, e.ID).Output, "passes.")

	for i, news := range []string{
		"Round 3 passes.",
		"Round 4 passes. Now see a zombie: go tool workshop lab whole",
		"Round 5 passes. See your lease stop the zombie: go tool workshop lab whole",
	} {
		r := resultInRound(e, 4+i)
		require.NoError(t, quietRunner(t, l).writeVerdict(r, true))
		assert.Contains(t, savedVerdict(l.root, e.ID).Notes, news)
		screen, err := (&watcher{app: l.app()}).fitReport(r, 100)
		require.NoError(t, err)
		assert.Contains(t, screen, news+"\n\nWhole cluster: round")

		a := l.app()
		screen, err = a.term.capture(func() error {
			return a.chapterFailed(&chapterRun{at: &position{}, failures: []*suite.Result{r}}, r)
		})
		require.ErrorIs(t, err, errFailed)
		assert.Contains(t, screen, news+"\n\nThe first failure")

		failRound(t, l, e, 4+i)
		assert.NotContains(t, savedVerdict(l.root, e.ID).Output, "passes.")
	}
}

func TestFullReport_FitsASmallScreen(t *testing.T) {
	const replay = "go tool workshop replay -run TestRound3_AnyMemberReachesAnyActor 1 whole-cluster"
	l, e := atWholeCluster(t)
	r := resultInRound(e, 3)
	r.First().Output = []string{"    replay:  " + replay}
	for width, want := range map[int]string{80: "    replay:\n" + replay, 100: "    replay:  " + replay, 0: "    replay:  " + replay} {
		var out strings.Builder
		rn := quietRunner(t, l)
		rn.term = &terminal{out: &out, width: width}
		require.NoError(t, rn.printFullReport(r))
		assert.Contains(t, out.String(), want+"\n")
		assert.Regexp(t, `\nWhole cluster: round 3 of 6, \d+ of \d+ tests pass\n$`, out.String())
	}
}

func TestPass_LeadsToTheRealRun(t *testing.T) {
	l, e := atWholeCluster(t)
	var out strings.Builder
	printAfterword(&terminal{out: &out}, e)
	assert.Contains(t, out.String(), "Now run it for real:\n  read   "+e.Page()+"#run-it-for-real\n  run    go tool workshop lab whole\n")
	require.NoError(t, quietRunner(t, l).writeVerdict(passingResult(e), true))
	assert.Equal(t, "run-it-for-real", savedVerdict(l.root, e.ID).RealRun)
	assert.Empty(t, e.Chapter().Exercises[0].RealRunAnchor())
}
