package runner

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/fixture"
	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
	"github.com/protocluster/workshop/cmd/workshop/internal/learner"
	"github.com/protocluster/workshop/cmd/workshop/internal/report"
	"github.com/protocluster/workshop/cmd/workshop/internal/scratch"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/cmd/workshop/internal/tooltest"
)

func TestStages_InTheBook_APassedStageHasOneLine(t *testing.T) {
	root := tooltest.FromScratch(t)
	fixture.Write(t, root, "chapters/chapter4/18_scratch/main.go", "package main\n")
	rn := quietRunner(t)
	e, err := rn.course.Exercise(scratch.Exercise)
	require.NoError(t, err)
	save := func(r *suite.Result) {
		r.Exercise = e
		require.NoError(t, rn.Save(rn.Judge(r, "")))
	}

	r := tooltest.StagesWith(map[string]labproc.Outcome{scratch.Sweep: labproc.Failed})
	r.Lab.Results[len(r.Lab.Results)-1].Trial = "sweep.all.ended"
	save(r)
	var names []string
	for _, s := range learner.SavedVerdict(root, e.ID).Scenarios {
		names = append(names, s.Name)
	}
	assert.Equal(t, []string{"Stage 1", "Stage 2", "Stage 3", "fence", "late-load", "sweep"}, names)
	assert.Equal(t, "sweep.all.ended", rn.ScratchOptions().Previous, "the next run must start with that trial")

	save(tooltest.StagesWith(map[string]labproc.Outcome{"kill": labproc.Failed}))
	assert.Equal(t, 3, rn.ScratchOptions().Best, "breaking an earlier stage must not change the diff")
}

func TestStages_AreTheTestsOfAReport(t *testing.T) {
	stages, passed := gradeStages(tooltest.StagesWith(map[string]labproc.Outcome{"ended": labproc.Failed}).Lab)
	assert.Equal(t, 2, passed)
	assert.Equal(t, []GradedTest{
		{report.StageHeading(1), "pass"}, {report.StageHeading(2), "pass"}, {report.StageHeading(3), "fail"}, {report.StageHeading(4), ""},
	}, stages)
}
