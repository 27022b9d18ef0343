package guide

import (
	"slices"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/cli"
	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/learner"
)

// PrintOverview is like [List], but fits on one screen. It omits the objectives, the reading and an agenda's chapters and, if
// that is not enough, keeps only the rows around the learner's place.
func PrintOverview(a *cli.App, at *learner.Position, exercises []*course.Exercise) {
	steps, _ := a.Term.Capture(func() error {
		for i, e := range exercises {
			if isFirst := i == 0 || exercises[i-1].Chapter() != e.Chapter(); isFirst && at.Agenda.IsZero() {
				a.Term.Println(e.Chapter().Heading())
			}
			printSteps(a, at, e, "")
		}
		return nil
	})
	lab, _ := a.Term.Capture(func() error { printLines(a.Term, at, exercises); return nil })
	free := a.Term.Height - 1 // the cursor takes a row
	if a.Term.Height == 0 || strings.Count(steps+lab, "\n") <= free {
		a.Term.Printf("%s%s", steps, lab)
		return
	}

	footer := "To see everything, run: go tool workshop list\n"
	if summary := LinesSummary(a.Term, at); summary != "" && lab != "" {
		footer = summary + "\n" + footer
	}
	rows := slices.Collect(strings.Lines(steps))
	kept := min(max(free-strings.Count(footer, "\n"), 1), len(rows))
	here := slices.IndexFunc(rows, func(row string) bool { return strings.HasPrefix(row, hereMark) })
	first := min(max(here-kept/2, 0), len(rows)-kept)
	a.Term.Printf("%s%s", strings.Join(rows[first:first+kept], ""), footer)
}
