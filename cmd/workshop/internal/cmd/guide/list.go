package guide

import (
	"context"
	"flag"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/protocluster/workshop/cmd/workshop/internal/cli"
	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/learner"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
	"github.com/protocluster/workshop/cmd/workshop/route"
)

// List prints the exercises of the learner's agenda, or of the whole course, and their status.
func List(_ context.Context, a *cli.App, args []string) error {
	var all bool
	names, err := cli.ParseFlags("list", args, func(f *flag.FlagSet) {
		f.BoolVar(&all, "all", false, "list the whole course, even if you follow an agenda")
	})
	if err != nil {
		return err
	}
	only := a.Course.Chapter(strings.Join(names, " "))
	if len(names) > 0 && only == nil {
		return cli.Usagef("unknown chapter %q; use a chapter number, such as %s",
			strings.Join(names, " "), a.Course.Chapters[0].ID)
	}
	at, err := a.Tracker.Position()
	if err != nil {
		return err
	}
	whole, planned := at.All, at.Planned
	if only != nil {
		whole, planned = only.Filter(whole), only.Filter(planned)
	}
	if all || at.Agenda.IsZero() || len(planned) == 0 {
		printRows(a, at, whole)
		return nil
	}
	a.Term.Printf("Your agenda is %v.\n\n", at.Agenda)
	printRows(a, at, planned)
	if len(planned) < len(whole) {
		a.Term.Println("\nTo see the other exercises too, run: go tool workshop list -all")
	}
	return nil
}

// printRows prints a row for each exercise, below the headings of its chapter and section.
func printRows(a *cli.App, at *learner.Position, exercises []*course.Exercise) {
	for i, e := range exercises {
		introductions, _ := at.Way.Approach(e)
		if i == 0 || exercises[i-1].Chapter() != e.Chapter() {
			a.Term.Println(e.Chapter().Heading())
			printReading(a, introductions, nil)
		}
		if part := at.OpensSection(e, exercises); part != nil {
			a.Term.Println("  " + a.Term.Paint(terminal.Bold, part.Caption()))
			printReading(a, introductions, part)
		}
		printSteps(a, at, e, e.Objective)
	}
	printLines(a.Term, at, exercises)
	printEarlyPasses(a.Term, at, exercises)
}

// printEarlyPasses names those of exercises whose passes have not been checked for data races yet.
func printEarlyPasses(term *terminal.Terminal, at *learner.Position, exercises []*course.Exercise) {
	early := slices.DeleteFunc(slices.Clone(exercises), func(e *course.Exercise) bool {
		record := at.Exercises[e.ID]
		return at.IsOpen(e) || !record.HasEarlyPass()
	})
	if len(early) > 0 {
		names := terminal.Series(course.Titles(early), "and")
		text := "Not yet checked for data races: " + names + `. "go tool workshop watch" does that while you work.`
		term.Printf("\n%s\n", term.Wrap(text, ""))
	}
}

// printSteps prints the row of e, which ends in objective, and that of the lab that follows it.
func printSteps(a *cli.App, at *learner.Position, e *course.Exercise, objective string) {
	here, due := at.Current(), at.DueLabStep()
	printRow(a, at, e, objective, e == here && due == nil)
	for _, step := range at.Way.LabSteps() {
		if step.After == e {
			printLabRow(a.Term, at.Way.LabAfter(e), step.State, e == due)
		}
	}
}

// printLabRow prints the row of a run of a lab.
func printLabRow(term *terminal.Terminal, lab *course.LabStep, state route.StepState, here bool) {
	mark, color := "", terminal.Faint
	switch state {
	case route.StepDone:
		mark, color = "done", terminal.Green
	case route.StepSkipped:
		mark = "skipped"
	case route.StepOpen:
	}
	beside, below := placeObjective(term, "go tool workshop lab "+lab.Command)
	line := fmt.Sprintf(listRow, "The "+lab.Command+" lab", lab.Minutes, "lab", beside)
	term.Printf("%s%s\n%s", rowMargin(term, here, color, mark), strings.TrimRight(line, " "), below)
}

// hereMark starts the row of the learner's next step.
const hereMark = "> "

// rowMargin returns the start of a row: an arrow if the learner is there, and the mark of its status.
func rowMargin(term *terminal.Terminal, here bool, color, mark string) string {
	arrow := "  "
	if here {
		arrow = hereMark
	}
	return arrow + term.Paint(color, fmt.Sprintf("%-7s", mark)) + "  "
}

// listRow formats a title, its minutes, its level and its objective.
const listRow = "%-15s %3d min  %-8s %s"

// printReading prints a row for the one of introductions that opens section or, if that is nil, the chapter.
func printReading(a *cli.App, introductions []*route.Stop, section *course.Section) {
	for _, s := range introductions {
		if s.Section == section {
			beside, below := placeObjective(a.Term, s.Page)
			line := fmt.Sprintf(listRow, "Introduction", readingMinutes(a.Course, s), "reading", beside)
			a.Term.Printf("%11s%s\n%s", "", strings.TrimRight(line, " "), below)
		}
	}
}

func printRow(a *cli.App, at *learner.Position, e *course.Exercise, objective string, here bool) {
	s := at.States[e]
	marks := map[learner.State]string{learner.Passed: "done", learner.Changed: "changed", learner.Started: "started"}
	mark, color := marks[s], terminal.Faint
	if at.LacksOwnLab(e) {
		mark = "not run"
	} else if s == learner.Passed {
		color = terminal.Green
	}
	var level string
	switch {
	case at.IsOptional(e):
		level = "optional"
	case e.Level == course.Lab:
		level = "lab"
	}
	beside, below := placeObjective(a.Term, objective)
	line := fmt.Sprintf(listRow, e.Title, at.Agenda.MinutesOf(e), level, beside)
	a.Term.Printf("%s%s\n%s", rowMargin(a.Term, here, color, mark), strings.TrimRight(line, " "), below)
	if s != learner.Passed {
		a.Term.Printf("%s", changeNotice(a.Term, at, e, "           "))
	}
}

// placeObjective lays out an objective for list. It returns the text for the last column and any
// continuation lines. If that column is too narrow, the whole objective goes below the
// title.
func placeObjective(term *terminal.Terminal, objective string) (beside, below string) {
	const title, last, minimum = 17, 45, 20 // start of the title and last columns, and the last column's minimum width
	switch {
	case term.Width == 0 || utf8.RuneCountInString(objective) < term.Width-last:
		return objective, ""
	case term.Width-last < minimum:
		return "", term.Wrap(objective, strings.Repeat(" ", title)) + "\n"
	}
	first, rest, _ := strings.Cut(terminal.WrapAt(objective, strings.Repeat(" ", last), term.Width-1), "\n")
	if rest != "" {
		rest += "\n"
	}
	return strings.TrimSpace(first), rest
}
