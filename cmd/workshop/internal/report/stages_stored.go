package report

import (
	"fmt"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
	"github.com/protocluster/workshop/cmd/workshop/internal/scratch"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/internal/verdict"
)

// storeStages adds the scoreboard of From scratch to v, and its traces to traces. Until all stages pass, one that has passed
// gets a single line.
func storeStages(v *verdict.Verdict, traces map[string]string, r *suite.Result) {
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
				line.Heading = StageHeading(stage)
			}
			traces[line.ID(r.Exercise.ID)] = s.Trace
			v.Scenarios = append(v.Scenarios, line)
		}
	}
	if featured.Outcome == labproc.Failed {
		v.Report = &verdict.Report{Happened: featured.Scenario.Story + " " + featured.Detail, Advice: featured.Question}
		v.Steps, v.Printed = featured.Timeline.Lines(), strings.Join(featured.Output, "\n")
		if text := setback(r.Lab); text != "" {
			v.Notes = append(v.Notes, text)
		}
	}
	if !r.Solved() {
		traces[r.Exercise.ID] = featured.Trace
	}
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
	case s.Outcome == labproc.Failed:
		line.State, line.Trial = verdict.Failing, s.Trial
	case s.Outcome == labproc.Skipped:
		line.Summary = "skipped after the failure"
	}
	if s.Detail != "" {
		line.Details = append(line.Details, strings.TrimSpace(s.Detail+" "+s.Question))
	}
	return line
}
