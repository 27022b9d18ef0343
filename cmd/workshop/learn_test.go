package main

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/agenda"
	"github.com/protocluster/workshop/cmd/workshop/internal/cli"
	"github.com/protocluster/workshop/cmd/workshop/internal/cmd/guide"
	"github.com/protocluster/workshop/cmd/workshop/internal/learner"
	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
	"github.com/protocluster/workshop/cmd/workshop/internal/report"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
	"github.com/protocluster/workshop/cmd/workshop/internal/tooltest"
)

func TestEnding_LeadsOnFromTheAfternoon(t *testing.T) {
	c := tooltest.Course(t)
	e, err := c.Exercise(report.WholeClusterID)
	require.NoError(t, err)
	at := learner.NewPosition(c, progress.Progress{
		Agenda:    agenda.Agenda{Name: "short", IDs: []string{e.ID}},
		Exercises: map[string]progress.Record{e.ID: {Passed: "x"}},
	}, learner.States{e: learner.Passed})

	var out strings.Builder
	a := &cli.App{Course: c, Term: &terminal.Terminal{Out: &out}}
	(&watcher{App: a}).printAfterPass(at, e)
	tooltest.NewOutput(t, "watch", out.String()).Has("You've finished the agenda short! For what comes next")

	out.Reset()
	guide.Proceed(a, at)
	tooltest.NewOutput(t, "next", out.String()).Has("You built a cluster", "go tool workshop watch wallet", "start -agenda all")
}
