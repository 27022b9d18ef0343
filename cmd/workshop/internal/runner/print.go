package runner

import (
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/learner"
	"github.com/protocluster/workshop/cmd/workshop/internal/report"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
)

// PrintReport prints r, and what earlier runs add to it, for watch.
func (rn *Runner) PrintReport(r *suite.Result) error {
	defer report.PrintLuckNotice(rn.term, r)
	return rn.printReportInRound(r, report.RoundStatusOf(r))
}

// PrintFullReport prints the report of r, which may be longer than the screen. It therefore repeats the round at the end.
func (rn *Runner) PrintFullReport(r *suite.Result) error {
	round := report.RoundStatusOf(r)
	text, err := rn.term.Capture(func() error { return rn.printReportInRound(r, round) })
	rn.term.Printf("%s", report.FitReplay(text, rn.term.Width))
	if round.Rounds > 0 && !report.IsUnwritten(r) {
		rn.term.Printf("\n%s %s\n", rn.term.Paint(terminal.Bold, r.Exercise.Title+":"), round.Prefix()+report.CountSummary(r))
	}
	return err
}

func (rn *Runner) printReportInRound(r *suite.Result, round report.RoundStatus) error {
	err := report.PrintResult(rn.term, r, round)
	round.PrintNotice(rn.term, r.Exercise)
	rn.PrintChanges(r)
	return err
}

// PrintFailedStage prints a failure of From scratch so that the shell's prompt doesn't push its cause off the screen.
func (rn *Runner) PrintFailedStage(r *suite.Result) {
	rn.term.Printf("%s", report.FitStages(rn.term, r, rn.term.Height-report.PromptRows, rn.ChangeNotice(r.Exercise, "")))
}

// ChangeNotice returns lines that explain how an update changed the tests that e fails, or "".
func (rn *Runner) ChangeNotice(e *course.Exercise, indent string) string {
	p, _ := rn.tracker.Store.Load() // without progress, there is nothing to explain
	why := learner.ChangeReasons(e, p.Exercises[e.ID])
	if len(why) == 0 {
		return ""
	}
	lines := []string{rn.term.Wrap("The tests of "+e.Title+" have changed since your solution passed:", indent)}
	for _, reason := range why {
		lines = append(lines, rn.term.Wrap(reason, indent+"  "))
	}
	return strings.Join(lines, "\n") + "\n"
}

// PrintChanges follows the report of a failed run with the exercise's change notice, if it has one.
func (rn *Runner) PrintChanges(r *suite.Result) {
	if notice := rn.ChangeNotice(r.Exercise, ""); notice != "" && learner.HasFailure(r) {
		rn.term.Printf("\n%s", notice)
	}
}
