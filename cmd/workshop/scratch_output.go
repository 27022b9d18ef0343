package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/scratch"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/internal/verdict"
)

// stagesSummary counts what has passed in a run of From scratch.
func stagesSummary(r *suite.Result) string {
	passed, total, unit := r.Lab.PassedStages(), len(scratch.Stages), "stages"
	if r.Partial {
		passed, total, unit = countPasses(r.Lab.Results), len(r.Lab.Results), "selected scenarios"
	}
	if passed == total {
		return fmt.Sprintf("all %d %s pass", total, unit)
	}
	return fmt.Sprintf("%d of %d %s pass", passed, total, unit)
}

func countPasses(results []scratch.Result) int {
	return len(slices.DeleteFunc(slices.Clone(results), func(r scratch.Result) bool { return !r.Outcome.Passes() }))
}

// printStages prints the scoreboard of From scratch, and explains its first failure. Until all stages pass, it lists the
// scenarios of only one.
func printStages(term *terminal, r *suite.Result) {
	run, summary := r.Lab, stagesSummary(r)
	if r.Solved() {
		summary = term.paint(green, summary)
	}
	term.printf("%s %s\n", term.paint(bold, title(r.Exercise)+":"), summary)
	printConsul(term, run.Server, run.Options.Consul, run.Options.Images)
	term.println()
	featured := run.Featured()
	for i := range scratch.Stages {
		results := run.Stage(i + 1)
		if len(results) == 0 {
			continue
		}
		term.printf("  %s  %s\n", outcomeMark(term, scratch.Worst(results).Outcome), stageHeading(i+1))
		for _, s := range results {
			if r.Solved() || s.Outcome == scratch.Untested || featured.Scenario.Stage == i+1 && s.Outcome != scratch.Skipped {
				term.printf("        %s  %-11s  %s\n", outcomeMark(term, s.Outcome), s.Scenario.Name, s.Summary)
			}
		}
	}
	if featured.Outcome == scratch.Failed {
		explainScenario(term, featured, run.Options)
	} else if r.Solved() && !r.Partial {
		term.printf("\n%s\n", term.paint(green, "Every dollar is there, exactly once."))
	}
}

// gradeStages lists the stages as the tests of a report. The run is nil if the lab didn't start.
func gradeStages(run *scratch.Run) (stages []gradedTest, passed int) {
	if run != nil {
		passed = run.PassedStages()
	}
	for i := range scratch.Stages {
		stage := gradedTest{Name: stageHeading(i + 1)}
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

func stageHeading(stage int) string {
	return fmt.Sprintf("Stage %d: %s", stage, scratch.Stages[stage-1])
}

func outcomeMark(term *terminal, o scratch.Outcome) string {
	switch {
	case o.Passes():
		return term.paint(green, "ok  ")
	case o == scratch.Failed:
		return term.paint(red, "FAIL")
	case o == scratch.Unjudged:
		return term.paint(bold, "?   ")
	}
	return term.paint(faint, "-   ")
}

func explainScenario(term *terminal, s scratch.Result, o scratch.Options) {
	term.println()
	printStory(term, s.Scenario.Name, s.Scenario.Story)
	term.field("result", s.Detail)
	term.field("ask", s.Question)
	term.printf("  watch    %s\n", o.Replay(s.Scenario.Name))
	for _, part := range []struct {
		heading string
		lines   []string
	}{{"What led to it:", s.Calls}, {s.Member + " printed:", s.Output}} {
		if len(part.lines) > 0 {
			term.printf("\n%s\n  %s\n", part.heading, strings.Join(part.lines, "\n  "))
		}
	}
}

// explainStages adds the scoreboard of From scratch to v, for the book.
func (rn *runner) explainStages(v *verdict.Verdict, r *suite.Result) error {
	states := map[scratch.Outcome]verdict.State{
		scratch.Passed: verdict.Passed, scratch.Untested: verdict.Passed, scratch.Failed: verdict.Failing,
	}
	featured := r.Lab.Featured()
	for i, s := range r.Lab.Results {
		line := verdict.Scenario{Name: s.Scenario.Name, State: states[s.Outcome], Summary: s.Summary, Details: []string{s.Scenario.Story}}
		if i == 0 || r.Lab.Results[i-1].Scenario.Stage != s.Scenario.Stage {
			line.Heading = stageHeading(s.Scenario.Stage)
		}
		if s.Outcome == scratch.Skipped {
			line.Summary = "skipped after the failure"
		}
		if s.Detail != "" {
			line.Details = append(line.Details, strings.TrimSpace(s.Detail+" "+s.Question))
		}
		if err := rn.copyTrace(line.ID(r.Exercise.ID), s.Trace); err != nil {
			return err
		}
		if r.Solved() || s.Scenario.Stage <= featured.Scenario.Stage {
			v.Scenarios = append(v.Scenarios, line)
		}
	}
	if featured.Outcome == scratch.Failed {
		v.Report = &verdict.Report{Happened: featured.Scenario.Story + " " + featured.Detail, Advice: featured.Question}
		v.Steps, v.Printed = featured.Calls, strings.Join(featured.Output, "\n")
	}
	return nil
}
