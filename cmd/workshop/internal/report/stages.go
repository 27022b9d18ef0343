package report

import (
	"fmt"
	"slices"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
	"github.com/protocluster/workshop/cmd/workshop/internal/scratch"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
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
func printStages(term *terminal.Terminal, r *suite.Result) {
	run, summary := r.Lab, stagesSummary(r)
	if r.Solved() {
		summary = term.Paint(terminal.Green, summary)
	}
	term.Printf("%s %s\n", term.Paint(terminal.Bold, r.Exercise.Title+":"), summary)
	PrintConsul(term, run.Server, run.Options.Consul, run.Options.Images)
	term.Println()
	featured := run.Featured()
	for i := range scratch.Stages {
		results := run.Stage(i + 1)
		if len(results) == 0 {
			continue
		}
		PrintLabLine(term, 0, scratch.Worst(results).Outcome, StageHeading(i+1))
		for _, s := range results {
			if isListed(r, s) {
				PrintLabLine(term, 1, s.Outcome, fmt.Sprintf("%-11s  %s", s.Scenario.Name, s.Summary))
			}
		}
	}
	if featured.Outcome == labproc.Failed {
		term.Println()
		explainScenario(term, run)
		printDetails(term, featured)
	} else if r.Solved() && !r.Partial {
		term.Printf("\n%s\n", term.Paint(terminal.Green, "Every dollar is there, exactly once."))
	}
}

func isListed(r *suite.Result, s scratch.Result) bool {
	inOpenStage := s.Scenario.Stage == r.Lab.Featured().Scenario.Stage
	return s.Outcome == labproc.Untested || s.Outcome != labproc.Skipped && (r.Solved() || inOpenStage)
}

// StageHeading returns the number and the title of a stage of From scratch.
func StageHeading(stage int) string {
	return fmt.Sprintf("Stage %d: %s", stage, scratch.Stages[stage-1])
}

// setback returns a sentence if work on a later stage has broken the one that fails, and otherwise "". After a whole pass, a stricter
// lab may be the cause.
func setback(run *scratch.Run) string {
	stage := run.Featured().Scenario.Stage
	if best := run.Options.Best; stage > best || best == len(scratch.Stages) {
		return ""
	}
	return fmt.Sprintf("Stage %d passed earlier, so look at what you have changed for stage %d.", stage, run.Options.Best+1)
}

// explainScenario prints what happened in the first scenario that has failed.
func explainScenario(term *terminal.Terminal, run *scratch.Run) {
	s := run.Featured()
	if text := setback(run); text != "" {
		term.Println(term.Wrap(text, ""))
	}
	PrintStory(term, s.Scenario.Name, s.Scenario.Story)
	term.PrintField("result", s.Detail)
	term.PrintField("ask", s.Question)
	term.Printf("  watch    %s\n", term.Suggest(terminal.TraceKey, run.Options.Replay(s.Trial)))
}

func printDetails(term *terminal.Terminal, s scratch.Result) {
	for _, part := range []struct {
		heading string
		lines   []string
	}{{"What led to it:", s.Timeline.Lines()}, {s.Member + " printed:", s.Output}} {
		if len(part.lines) > 0 {
			term.Printf("\n%s\n  %s\n", part.heading, strings.Join(part.lines, "\n  "))
		}
	}
}
