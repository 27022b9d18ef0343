package runner

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/report"
	"github.com/protocluster/workshop/cmd/workshop/internal/scratch"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
	"github.com/protocluster/workshop/cmd/workshop/internal/tooltest"
	"github.com/protocluster/workshop/internal/verdict"
)

func TestStages_InTheBook_APassedStageHasOneLine(t *testing.T) {
	r := tooltest.StagesWith(map[string]scratch.Outcome{scratch.Sweep: scratch.Failed})
	r.Lab.Results[len(r.Lab.Results)-1].Trial = "sweep.all.ended"
	rn, v := &Runner{course: &course.Course{Root: t.TempDir()}, term: new(terminal.Terminal)}, new(verdict.Verdict)
	require.NoError(t, rn.explainStages(v, r))
	var names []string
	for _, s := range v.Scenarios {
		names = append(names, s.Name)
	}
	assert.Equal(t, []string{"Stage 1", "Stage 2", "Stage 3", "fence", "late-load", "sweep"}, names)
	require.NoError(t, rn.StoreVerdict(scratch.Exercise, v, func() error { return nil }))
	assert.Equal(t, "sweep.all.ended", rn.ScratchOptions().Previous, "the next run must start with that trial")

	v = &verdict.Verdict{BestStages: rn.ScratchOptions().Best}
	require.NoError(t, rn.explainStages(v, tooltest.StagesWith(map[string]scratch.Outcome{"kill": scratch.Failed})))
	require.NoError(t, rn.StoreVerdict(scratch.Exercise, v, func() error { return nil }))
	assert.Equal(t, 3, rn.ScratchOptions().Best, "breaking an earlier stage must not change the diff")
}

func TestStages_AreTheTestsOfAReport(t *testing.T) {
	stages, passed := gradeStages(tooltest.StagesWith(map[string]scratch.Outcome{"ended": scratch.Failed}).Lab)
	assert.Equal(t, 2, passed)
	assert.Equal(t, []GradedTest{
		{report.StageHeading(1), "pass"}, {report.StageHeading(2), "pass"}, {report.StageHeading(3), "fail"}, {report.StageHeading(4), ""},
	}, stages)
}
