package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/cmd/workshop/internal/variant"
)

// showPrice prints the cost metrics of the learner's code next to those of the solution
// and the theoretical minimum. The exercise must be passing.
func showPrice(ctx context.Context, a *app, args []string) error {
	names, err := flags("price", args, func(*flag.FlagSet) {})
	if err != nil {
		return err
	}
	var e *course.Exercise
	if len(names) == 0 {
		e, err = a.newestPriced()
	} else {
		e, err = a.one("price", names)
	}
	if err != nil {
		return err
	}
	if !e.HasCostMetrics() {
		fmt.Fprintf(a.out, "%s has no cost metrics.\nThese exercises do: %s.\n",
			title(e), strings.Join(a.priced(), ", "))
		return nil
	}
	p, err := a.progress()
	if err != nil {
		return err
	}
	if s, err := a.state(e, p); err != nil {
		return err
	} else if s != passed {
		fmt.Fprintf(a.out, "%s must pass its tests before its cost can be measured.\nRun: go tool workshop test %s\n",
			title(e), e.ID)
		return errFailed
	}
	yours, err := a.price(ctx, e, new(variant.Plan))
	if err != nil {
		return err
	}
	plan := new(variant.Plan)
	if err := plan.Solution(e); err != nil {
		return err
	}
	ours, err := a.price(ctx, e, plan)
	if err != nil {
		return err
	}
	a.printCosts(e, yours, ours)
	return nil
}

// priced returns the IDs of the exercises that have cost metrics.
func (a *app) priced() (ids []string) {
	for _, e := range a.course.Exercises() {
		if e.HasCostMetrics() {
			ids = append(ids, e.ID)
		}
	}
	return ids
}

// newestPriced returns the most recently solved exercise that has cost metrics.
func (a *app) newestPriced() (newest *course.Exercise, err error) {
	p, err := a.progress()
	if err != nil {
		return nil, err
	}
	var last time.Time
	for _, e := range a.course.Exercises() {
		if !e.HasCostMetrics() || !p.Exercises[e.ID].Last.After(last) {
			continue
		}
		if s, err := a.state(e, p); err != nil {
			return nil, err
		} else if s == passed {
			newest, last = e, p.Exercises[e.ID].Last
		}
	}
	if newest == nil {
		return nil, fmt.Errorf("first solve an exercise that has cost metrics: %s", strings.Join(a.priced(), ", "))
	}
	return newest, nil
}

// price measures the cost metrics of the code that plan selects for e.
func (a *app) price(ctx context.Context, e *course.Exercise, plan *variant.Plan) (*suite.Price, error) {
	overlay, err := plan.Write(a.course.Root)
	if err != nil {
		return nil, err
	}
	a.note("Measuring the cost of " + title(e) + "…")
	results, err := suite.Run(ctx, a.course.Root, []*course.Exercise{e}, suite.Options{Price: true, Run: suite.OnlyPrice, Overlay: overlay})
	a.erase()
	if err != nil {
		return nil, err
	}
	p := results[0].Price
	if p == nil || p.Ended != suite.Passed {
		why := slices.Concat(results[0].Build, results[0].Output)
		if p != nil {
			why = append(p.Output, why...)
		}
		return nil, errors.New("cannot measure costs because the scenario failed:\n" + strings.Join(why, "\n"))
	}
	return p, nil
}

// printCosts prints both sets of metrics as a table, followed by explanations.
func (a *app) printCosts(e *course.Exercise, yours, ours *suite.Price) {
	fmt.Fprintf(a.out, "%s\n%s\n\n", a.paint(bold, title(e)+": cost metrics"), a.wrap(yours.Scenario, ""))
	rows := [][]string{{"", "yours", "solution", "minimum"}}
	for i, c := range yours.Costs {
		rows = append(rows, []string{c.What, amount(c, c.Is), amount(c, ours.Costs[i].Is), amount(c, c.Least)})
	}
	for i, line := range columnsOf(rows) {
		if i == 0 {
			line = a.paint(faint, line)
		}
		fmt.Fprintln(a.out, line)
	}
	names := "" // consecutive metrics that share the same notes
	for i, c := range yours.Costs {
		names += "\n" + a.paint(bold, c.What)
		if notes := a.notes(c, ours.Costs[i]); i+1 == len(yours.Costs) || notes != a.notes(yours.Costs[i+1], ours.Costs[i+1]) {
			fmt.Fprintf(a.out, "%s\n%s", names, notes)
			names = ""
		}
	}
	if yours.Nondeterministic {
		fmt.Fprintln(a.out, "\n"+a.wrap("Your code's cost varies between runs. These numbers are from a single run.", ""))
	}
}

// notes explains a metric's minimum and the cause of any cost above it.
func (a *app) notes(yours, ours suite.Cost) string {
	minimum := a.remark("minimum", yours.Why)
	if yours.Source == ours.Source {
		return minimum + a.remark("both", ours.Source)
	}
	return minimum + a.remark("yours", yours.Source) + a.remark("solution", ours.Source)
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

// remark formats text as a paragraph labeled with word. It returns "" if text is empty.
func (a *app) remark(word, text string) string {
	const indent = "            "
	if text == "" {
		return ""
	}
	return fmt.Sprintf("  %-*s", len(indent)-2, word) + strings.TrimPrefix(a.wrap(text, indent), indent) + "\n"
}
