package report

import (
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
)

// PromptRows is the room that the shell's prompt takes after a command.
const PromptRows = 2

// PrintFailedStage prints a failure of From scratch so that the shell's prompt doesn't push its cause off the screen.
func (v *Verdict) PrintFailedStage(term *terminal.Terminal) {
	term.Printf("%s", v.Fit(term, term.Height-PromptRows))
}

// fitStages returns the report of a run of From scratch, shortened if it needs more than the given number of rows. It keeps the stage,
// the result and the question of a failure, and as much of its timeline as fits. Any change notice follows in any case.
func (v *Verdict) fitStages(term *terminal.Terminal, rows int) string {
	r := v.Result
	render := func(write func()) (text string, spare int) {
		text, _ = term.Capture(func() error {
			write()
			term.Printf("%s", ChangeNotice(term, v.Exercise, v.Changes, ""))
			return nil
		})
		return text, rows - terminal.RowsOf(text, max(term.Width, 1))
	}
	report, spare := render(func() { printStages(term, r) })
	switch {
	case spare >= 0, term.Height == 0, term.Width == 0:
		return report
	case v.Kind == Passed:
		return v.PassLine(term) + "\n"
	}
	_, spare = render(func() { printBriefly(term, r, 0) })
	report, _ = render(func() { printBriefly(term, r, spare) })
	return report
}

// printBriefly explains the failure of r without the scoreboard, and with the given number of rows for its details.
func printBriefly(term *terminal.Terminal, r *suite.Result, rows int) {
	const minTimeline = 11 // rows before the member's output gets any
	failure := r.Lab.Featured()
	term.Printf("%s %s\n", term.Paint(terminal.Bold, r.Exercise.Title+":"), stagesSummary(r))
	PrintLabLine(term, 0, failure.Outcome, StageHeading(failure.Scenario.Stage))
	explainScenario(term, r.Lab)
	outputRows := max(0, (rows-minTimeline)/2, rows-len(failure.Timeline))
	printed := failure.Output[max(0, len(failure.Output)-outputRows):]
	for _, line := range failure.Timeline.Shorten(rows - len(printed)).Lines() {
		term.Println(elide(line, term.Width))
	}
	for _, line := range printed {
		term.Println(term.Clip(failure.Member + " printed: " + line))
	}
}

// elide shortens a step to the given width. It cuts the value that a call writes or reads, which comes before or ends its outcome.
func elide(step string, width int) string {
	for _, end := range []string{" -> ", " (", ""} {
		excess, at := len([]rune(step))-width, strings.LastIndex(step, end)
		if excess <= 0 || at < 0 {
			continue
		}
		head := []rune(step[:at])
		if keep := max(len(head)-excess-1, width*2/5); keep < len(head)-1 {
			step = string(head[:keep]) + "…" + step[at:]
		}
	}
	return step
}
