package main

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/cli/clitest"
	"github.com/protocluster/workshop/cmd/workshop/internal/fixture"
	"github.com/protocluster/workshop/cmd/workshop/internal/learner"
	"github.com/protocluster/workshop/cmd/workshop/internal/report"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/cmd/workshop/internal/tooltest"
)

func TestWatch_NamesTheRound(t *testing.T) {
	root, e := tooltest.WholeCluster(t)
	fixture.Replace(t, root, e.LearnerDir()+"/whole.go", "// Add your code here.", "_ = r")
	clitest.FailRound(t, e, 4)
	w := &watcher{App: clitest.App(t)}
	w.Term.Width = 100
	r := tooltest.ResultInRound(e, 1)
	r.Earlier = &suite.Test{Name: e.Tests[1]}
	text, err := w.fitReport(r, 100)
	require.NoError(t, err)
	tooltest.NewOutput(t, "watch", text).Has("round 4 of 6, ", "Round 1 passed before", "still counts")

	r.Partial = true
	assert.NotContains(t, report.Summarize(r, true), "round", "a pattern may have left out earlier rounds")
}

func TestVerdict_AnnouncesEachRoundOnce(t *testing.T) {
	root, e := tooltest.WholeCluster(t)
	fixture.Replace(t, root, e.LearnerDir()+"/whole.go", "// Add your code here.", "_ = r")
	clitest.FailRound(t, e, 1)
	assert.NotContains(t, learner.SavedVerdict(root, e.ID).Output, "passes.")

	for i, news := range []string{
		"Round 3 passes.",
		"Round 4 passes. Now see a zombie: go tool workshop lab whole",
		"Round 5 passes. See your lease stop the zombie: go tool workshop lab whole",
	} {
		r := tooltest.ResultInRound(e, 4+i)
		require.NoError(t, clitest.App(t).Runner.WriteVerdict(r, true))
		assert.Contains(t, learner.SavedVerdict(root, e.ID).Notes, news)
		screen, err := (&watcher{App: clitest.App(t)}).fitReport(r, 100)
		require.NoError(t, err)
		assert.Contains(t, screen, news+"\n\nWhole cluster: round")

		clitest.FailRound(t, e, 4+i)
		assert.NotContains(t, learner.SavedVerdict(root, e.ID).Output, "passes.")
	}
}
