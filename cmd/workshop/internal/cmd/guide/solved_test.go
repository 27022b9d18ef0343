package guide

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/cli/clitest"
	"github.com/protocluster/workshop/cmd/workshop/internal/learner"
	"github.com/protocluster/workshop/cmd/workshop/internal/scratch"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
	"github.com/protocluster/workshop/cmd/workshop/internal/tooltest"
)

func TestPass_LeadsToTheRealRun(t *testing.T) {
	root, e := tooltest.WholeCluster(t)
	var out strings.Builder
	PrintAfterword(&terminal.Terminal{Out: &out}, e)
	assert.Contains(t, out.String(), "Now run it for real:\n  read   "+e.Page()+"#run-it-for-real\n  run    go tool workshop lab whole\n")
	clitest.Save(t, tooltest.PassingResult(e))
	assert.Equal(t, "run-it-for-real", learner.SavedVerdict(root, e.ID).RealRun)
	assert.Empty(t, e.Chapter().Exercises[0].RealRunAnchor())
}

func TestStages_APassStaysOnTheScreen(t *testing.T) {
	tooltest.FromScratch(t)
	a, r := clitest.App(t), tooltest.StagesWith(nil)
	var err error
	r.Exercise, err = a.Course.Exercise(scratch.Exercise)
	require.NoError(t, err)
	for rows, want := range map[int]int{0: 1, 24: 2, 200: 1} {
		a.Term.Width, a.Term.Height = 80, rows
		text, err := a.Term.Capture(func() error { return PrintPassedStages(a, a.Runner.Judge(r, "")) })
		require.NoError(t, err)
		assert.Equal(t, want, strings.Count(text, "all 4 stages pass"), "%d rows", rows)
		assert.Equal(t, want == 2, strings.HasSuffix(text, "all 4 stages pass\n"), "%d rows", rows)
	}
}
