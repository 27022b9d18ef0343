package runner

import (
	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
	"github.com/protocluster/workshop/cmd/workshop/internal/learner"
	"github.com/protocluster/workshop/cmd/workshop/internal/report"
	"github.com/protocluster/workshop/cmd/workshop/internal/scratch"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
)

// ScratchCommand is the command that runs the lab of From scratch.
const ScratchCommand = "go tool workshop lab scratch"

// ScratchOptions returns the default options for judging an exercise.
func (rn *Runner) ScratchOptions() *scratch.Options {
	o := &scratch.Options{Images: labproc.ConsulImages(), Command: ScratchCommand, Progress: rn.term.ShowStatus}
	o.Previous, o.Best = learner.EarlierRuns(rn.course.Root)
	return o
}

// gradeStages lists the stages as the tests of a report. The run is nil if the lab didn't start.
func gradeStages(run *scratch.Run) (stages []GradedTest, passed int) {
	if run != nil {
		passed = run.PassedStages()
	}
	for i := range scratch.Stages {
		stage := GradedTest{Name: report.StageHeading(i + 1)}
		switch {
		case i < passed:
			stage.Outcome = string(suite.Passed)
		case i == passed && run != nil && scratch.Worst(run.Stage(i+1)).Outcome == labproc.Failed:
			stage.Outcome = string(suite.Failed)
		}
		stages = append(stages, stage)
	}
	return stages, passed
}
