package runner

import (
	"fmt"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
	"github.com/protocluster/workshop/cmd/workshop/internal/learner"
	"github.com/protocluster/workshop/cmd/workshop/internal/report"
	"github.com/protocluster/workshop/cmd/workshop/internal/scratch"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/internal/verdict"
)

// ScratchCommand is the command that runs the lab of From scratch.
const ScratchCommand = "go tool workshop lab scratch"

// ScratchOptions returns the default options for judging an exercise.
func (rn *Runner) ScratchOptions() *scratch.Options {
	o := &scratch.Options{Images: labproc.ConsulImages(), Command: ScratchCommand, Progress: rn.term.ShowStatus}
	o.Previous, o.Best = learner.EarlierRuns(rn.course.Root)
	return o
}

// explainStages adds the scoreboard of From scratch to v, for the book. Until all stages pass, one that has passed gets a single line.
func (rn *Runner) explainStages(v *verdict.Verdict, r *suite.Result) error {
	featured := r.Lab.Featured()
	v.BestStages = max(v.BestStages, r.Lab.PassedStages())
	for stage := 1; stage <= featured.Scenario.Stage; stage++ {
		results := r.Lab.Stage(stage)
		if !r.Solved() && stage <= r.Lab.PassedStages() {
			v.Scenarios = append(v.Scenarios, passedStageLine(stage, results))
			continue
		}
		for i, s := range results {
			line := scenarioLine(s)
			if i == 0 {
				line.Heading = report.StageHeading(stage)
			}
			if err := rn.CopyTrace(line.ID(r.Exercise.ID), s.Trace); err != nil {
				return err
			}
			v.Scenarios = append(v.Scenarios, line)
		}
	}
	if featured.Outcome == scratch.Failed {
		v.Report = &verdict.Report{Happened: featured.Scenario.Story + " " + featured.Detail, Advice: featured.Question}
		v.Steps, v.Printed = featured.Timeline.Lines(), strings.Join(featured.Output, "\n")
		if text := report.Setback(r.Lab); text != "" {
			v.Notes = append(v.Notes, text)
		}
	}
	return nil
}

func passedStageLine(stage int, results []scratch.Result) verdict.Scenario {
	line := verdict.Scenario{Name: fmt.Sprint("Stage ", stage), State: verdict.Passed, Summary: scratch.Stages[stage-1]}
	for _, s := range results {
		line.Details = append(line.Details, s.Scenario.Name+": "+s.Summary)
	}
	return line
}

func scenarioLine(s scratch.Result) verdict.Scenario {
	line := verdict.Scenario{Name: s.Scenario.Name, Summary: s.Summary, Details: []string{s.Scenario.Story}}
	switch {
	case s.Outcome.Passes():
		line.State = verdict.Passed
	case s.Outcome == scratch.Failed:
		line.State, line.Trial = verdict.Failing, s.Trial
	case s.Outcome == scratch.Skipped:
		line.Summary = "skipped after the failure"
	}
	if s.Detail != "" {
		line.Details = append(line.Details, strings.TrimSpace(s.Detail+" "+s.Question))
	}
	return line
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
		case i == passed && run != nil && scratch.Worst(run.Stage(i+1)).Outcome == scratch.Failed:
			stage.Outcome = string(suite.Failed)
		}
		stages = append(stages, stage)
	}
	return stages, passed
}
