package guide

import (
	"slices"

	"github.com/protocluster/workshop/cmd/workshop/internal/cli"
	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/learner"
	"github.com/protocluster/workshop/cmd/workshop/internal/report"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
	"github.com/protocluster/workshop/internal/markdown"
	"github.com/protocluster/workshop/internal/textfile"
)

// PrintSolved follows a pass with what there is to read about it, and introduces the next exercise.
func PrintSolved(a *cli.App, e *course.Exercise) error {
	at, err := a.Tracker.Position()
	if err != nil {
		return err
	}
	PrintAfterPass(a.Term, at, e)
	if at.IsOpen(e) { // a pass doesn't count if the tests were modified
		return nil
	}
	a.Term.Println()
	Proceed(a, at)
	return nil
}

// PrintPassedStages prints a pass of From scratch, and what follows it. If the verdict scrolls off the screen, it is repeated at the end.
func PrintPassedStages(a *cli.App, v *report.Verdict) error {
	term := a.Term
	text, err := term.Capture(func() error {
		v.Print(term)
		return PrintSolved(a, v.Exercise)
	})
	term.Printf("%s", text)
	if term.Width > 0 && term.Height > 0 && terminal.RowsOf(text, term.Width) > term.Height-report.PromptRows {
		term.Printf("\n%s\n", v.PassLine(term))
	}
	return err
}

// PrintAfterPass prints the afterword of e, without what a lab that is due replaces.
func PrintAfterPass(term *terminal.Terminal, at *learner.Position, e *course.Exercise) {
	switch {
	case at.LacksOwnLab(e): // the debrief would answer the lab's predictions
	case at.DueLabStep() != nil: // it plays every scene
		PrintRealRun(term, e)
		printReview(term, e)
	default:
		PrintAfterword(term, e)
	}
}

// PrintAfterword points to the rest of a solved exercise's lesson, and to the commands for comparing solutions.
func PrintAfterword(term *terminal.Terminal, e *course.Exercise) {
	PrintRealRun(term, e)
	printScene(term, e)
	printReview(term, e)
}

func printReview(term *terminal.Terminal, e *course.Exercise) {
	PrintDebriefs(term, e)
	if e.HasCode() {
		term.Printf("\nCompare with the reference solution: %s\n", term.Suggest(terminal.DiffKey, "go tool workshop diff "+e.Name()))
		term.Printf("Read the reference solution: %s\n", e.MainFile(e.ReferenceDir()))
	}
	if e.HasCostMetrics() {
		term.Printf("See your solution's cost metrics: %s\n", term.Suggest(terminal.PriceKey, "go tool workshop price "+e.Name()))
	}
}

// PrintRealRun points to the section in which the learner runs their solution to e outside the tests, if there is one.
func PrintRealRun(term *terminal.Terminal, e *course.Exercise) {
	if anchor := e.RealRunAnchor(); anchor != "" {
		term.Printf("\n%s\n  read   %s#%s\n", term.Paint(terminal.Bold, "Now run it for real:"), e.Page(), anchor)
		if e.ID == report.WholeClusterID {
			term.Printf("  run    %s\n", report.WholeClusterLab)
		}
	}
}

// PrintDebriefs points to the debriefs of the solved exercises that have one.
func PrintDebriefs(term *terminal.Terminal, solved ...*course.Exercise) {
	solved = slices.DeleteFunc(slices.Clone(solved), func(e *course.Exercise) bool {
		text, err := textfile.Read(e.Path(e.TextDir(), "README.md"))
		return err != nil || markdown.SectionText(string(text), "Debrief") == ""
	})
	if len(solved) == 0 {
		return
	}
	if len(solved) > 1 {
		term.Println("\nEach lesson ends with a debrief, which explains what you built and why it works.")
		return
	}
	term.Println("\nThe debrief explains what you built and why it works:")
	term.Printf("  read   %s#debrief\n  or     go tool workshop book %s\n", solved[0].Page(), solved[0].Name())
}
