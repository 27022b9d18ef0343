package report

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
	"github.com/protocluster/workshop/cmd/workshop/internal/scratch"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
	"github.com/protocluster/workshop/cmd/workshop/internal/tooltest"
)

func showStages(t *testing.T, r *suite.Result) tooltest.Output {
	t.Helper()
	var text strings.Builder
	(&Verdict{Result: r}).Print(&terminal.Terminal{Out: &text, Width: 200})
	return tooltest.NewOutput(t, "the scoreboard", text.String())
}

func TestStages_ListOnlyTheStageThatFails(t *testing.T) {
	outcomes := map[string]labproc.Outcome{"kill": labproc.Untested, "ended": labproc.Failed, "comeback": labproc.Failed}
	showStages(t, tooltest.StagesWith(outcomes)).
		Has("2 of 4 stages pass", "ok    Stage 2", "FAIL  Stage 3", "-     Stage 4", "ok    cut-off", "summary of kill", "summary of comeback",
			"Detail of ended.", "What does a renewal return", "lab scratch -trace ended", "a call", "n2 printed:\n  a log line").
		Excludes("one-owner", "late-load", "Detail of comeback")
	showStages(t, tooltest.StagesWith(nil)).Has("all 4 stages pass", "ok    one-owner", "ok    late-load").Excludes("What led to it")
}

func TestStages_KeepTheCauseOnASmallScreen(t *testing.T) {
	r := tooltest.StagesWith(map[string]labproc.Outcome{"kill": labproc.Failed})
	r.Lab.Options.Best = 1
	long := scratch.Step{Text: "0.2s n1: PUT " + strings.Repeat("x", 150) + " -> ok, but the index is unchanged", Importance: scratch.Cause}
	r.Lab.Results[2].Timeline = append(scratch.Timeline{long}, slices.Repeat(scratch.Timeline{{Text: "0.3s a renewal"}}, 21)...)
	for _, size := range [][2]int{{80, 17}, {110, 38}} {
		text := (&Verdict{Result: r, Changes: []string{"A notice."}}).Fit(&terminal.Terminal{Width: size[0], Height: size[1]}, size[1])
		assert.LessOrEqual(t, terminal.RowsOfLines(strings.Split(strings.TrimSpace(text), "\n"), size[0]), size[1])
		tooltest.NewOutput(t, "the screen", text).Has("0 of 4 stages pass", "FAIL  Stage 1", "Stage 1 passed earlier", "Detail of kill.",
			"Are the balance and", "… -> ok, but the index is unchanged", "a renewal", "A notice.")
	}
	r.Lab.Options.Best = 0
	showStages(t, r).Excludes("passed earlier")
}

func TestStages_AFailureStandsOnABusyMachine(t *testing.T) {
	require.ErrorContains(t, tooltest.StagesWith(map[string]labproc.Outcome{"fence": labproc.Unjudged}).Unjudged(), "Detail of fence")
	assert.NoError(t, tooltest.StagesWith(map[string]labproc.Outcome{"memory": labproc.Unjudged, "fence": labproc.Failed}).Unjudged())
}
