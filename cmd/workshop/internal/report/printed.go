package report

import (
	"fmt"

	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
)

const (
	printedHeading = "Your code printed:"
	printedMargin  = "  | "
)

// printedLines returns the end of what the learner's code printed during the test that a report is about.
// If that test is nil or printed nothing, it returns the end of what was printed in the whole run, by test.
func printedLines(r *suite.Result, about *suite.Test) []string {
	if about != nil && len(about.Printed()) > 0 {
		return lastLines(about.Printed())
	}
	lines := r.Printed()
	for _, t := range r.Tests {
		if printed := t.Printed(); len(printed) > 0 {
			lines = append(append(lines, fmt.Sprintf("(in %s)", t.Name)), printed...)
		}
	}
	return lastLines(lines)
}

// ShowPrints prints what the learner's code printed, if anything; see [printedLines]. That belongs before a verdict, which
// it could otherwise push off the screen.
func ShowPrints(term *terminal.Terminal, r *suite.Result, about *suite.Test) {
	lines := printedLines(r, about)
	if len(lines) == 0 {
		return
	}
	term.Println(term.Paint(terminal.Bold, printedHeading))
	for _, line := range lines {
		term.Println(term.Paint(terminal.Faint, printedMargin) + terminal.WithoutControls(line))
	}
	term.Println()
}
