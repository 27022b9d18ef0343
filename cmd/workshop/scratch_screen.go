package main

import (
	"github.com/protocluster/workshop/cmd/workshop/internal/cli"
	"github.com/protocluster/workshop/cmd/workshop/internal/report"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
)

// printPassedStages prints a pass of From scratch, and what follows it. If the verdict scrolls off the screen, it is repeated at the end.
func printPassedStages(a *cli.App, r *suite.Result) error {
	term := a.Term
	text, err := term.Capture(func() error {
		report.PrintStages(term, r)
		return PrintSolved(a, r.Exercise)
	})
	term.Printf("%s", text)
	if term.Width > 0 && term.Height > 0 && terminal.RowsOf(text, term.Width) > term.Height-report.PromptRows {
		term.Printf("\n%s\n", report.PassLine(term, r))
	}
	return err
}
