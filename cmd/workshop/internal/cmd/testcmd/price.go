package testcmd

import (
	"context"
	"flag"
	"fmt"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/protocluster/workshop/cmd/workshop/internal/cli"
	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/learner"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
	"github.com/protocluster/workshop/cmd/workshop/internal/variant"
)

// Price prints the cost metrics of the learner's code next to those of the solution
// and the theoretical minimum. The exercise must be passing.
func Price(ctx context.Context, a *cli.App, args []string) error {
	names, err := cli.ParseFlags("price", args, func(*flag.FlagSet) {})
	if err != nil {
		return err
	}
	var e *course.Exercise
	if len(names) == 0 {
		e, err = a.Tracker.NewestPriced()
	} else {
		e, err = a.OneExercise("price", names)
	}
	if err != nil {
		return err
	}
	if !e.HasCostMetrics() {
		a.Term.Printf("%s has no cost metrics.\nThese exercises do: %s.\n",
			e.Title, strings.Join(a.Course.PricedNames(), ", "))
		return nil
	}
	if s, err := a.Tracker.LoadState(e); err != nil {
		return err
	} else if s != learner.Passed {
		a.Term.Printf("%s must pass its tests before its cost can be measured.\nRun: %s\n",
			e.Title, a.Term.Suggest(terminal.RunKey, "go tool workshop test "+e.Name()))
		return cli.ErrFailed
	}
	yours, err := a.Runner.Price(ctx, e, new(variant.Plan))
	if err != nil {
		return err
	}
	plan := new(variant.Plan)
	if err := plan.Solution(e); err != nil {
		return err
	}
	ours, err := a.Runner.Price(ctx, e, plan)
	if err != nil {
		return err
	}
	printCosts(a.Term, e, yours, ours)
	return nil
}

// printCosts prints both sets of metrics as a table, followed by explanations.
func printCosts(term *terminal.Terminal, e *course.Exercise, yours, ours *suite.Price) {
	term.Printf("%s\n%s\n\n", term.Paint(terminal.Bold, e.Title+": cost metrics"), term.Wrap(yours.Scenario, ""))
	rows := [][]string{{"", "yours", "solution", "minimum"}}
	for i, c := range yours.Costs {
		rows = append(rows, []string{c.What, amount(c, c.Is), amount(c, ours.Costs[i].Is), amount(c, c.Least)})
	}
	for i, line := range columnsOf(rows) {
		if i == 0 {
			line = term.Paint(terminal.Faint, line)
		}
		term.Println(line)
	}
	names := "" // consecutive metrics that share the same notes
	for i, c := range yours.Costs {
		names += "\n" + term.Paint(terminal.Bold, c.What)
		notes := costNotes(term, c, ours.Costs[i])
		if i+1 == len(yours.Costs) || notes != costNotes(term, yours.Costs[i+1], ours.Costs[i+1]) {
			term.Printf("%s\n%s", names, notes)
			names = ""
		}
	}
	if yours.Nondeterministic {
		term.Println("\n" + term.Wrap("Your code's cost varies between runs. These numbers are from a single run.", ""))
	}
}

// costNotes explains a metric's minimum and the cause of any cost above it.
func costNotes(term *terminal.Terminal, yours, ours suite.Cost) string {
	minimum := labeledParagraph(term, "minimum", yours.Why)
	if yours.Source == ours.Source {
		return minimum + labeledParagraph(term, "both", ours.Source)
	}
	return minimum + labeledParagraph(term, "yours", yours.Source) + labeledParagraph(term, "solution", ours.Source)
}

// amount formats n in the unit of c.
func amount(c suite.Cost, n int64) string {
	if c.Timed {
		return fmt.Sprintf("%.2f s", time.Duration(n).Seconds())
	}
	digits := strconv.FormatInt(n, 10)
	for i := len(digits) - 3; i > 0; i -= 3 {
		digits = digits[:i] + "," + digits[i:]
	}
	return digits
}

// columnsOf formats a table, with the first column left-aligned and the rest
// right-aligned.
func columnsOf(rows [][]string) (lines []string) {
	widths := make([]int, len(rows[0]))
	for _, row := range rows {
		for i, cell := range row {
			widths[i] = max(widths[i], utf8.RuneCountInString(cell))
		}
	}
	for _, row := range rows {
		var line strings.Builder
		fmt.Fprintf(&line, "  %-*s", widths[0], row[0])
		for i, cell := range row[1:] {
			fmt.Fprintf(&line, "  %*s", widths[i+1], cell)
		}
		lines = append(lines, line.String())
	}
	return lines
}

// labeledParagraph formats text as a paragraph labeled with word. It returns "" if text is empty.
func labeledParagraph(term *terminal.Terminal, word, text string) string {
	const indent = "            "
	if text == "" {
		return ""
	}
	return fmt.Sprintf("  %-*s", len(indent)-2, word) + strings.TrimPrefix(term.Wrap(text, indent), indent) + "\n"
}
