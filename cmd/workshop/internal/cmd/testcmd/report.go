package testcmd

import (
	"cmp"
	"context"
	"encoding/json"
	"flag"
	"time"

	"github.com/protocluster/workshop/cmd/workshop/internal/cli"
	"github.com/protocluster/workshop/cmd/workshop/internal/runner"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
)

// Report runs the tests of all or the named exercises and prints the results as a table
// or as versioned JSON.
func Report(ctx context.Context, a *cli.App, args []string) error {
	var asJSON bool
	names, err := cli.ParseFlags("report", args, func(f *flag.FlagSet) { f.BoolVar(&asJSON, "json", false, "print the report as JSON") })
	if err != nil {
		return err
	}
	exercises, err := cli.SelectExercises(a.Course, names)
	if err != nil {
		return err
	}
	all, err := a.Runner.Grade(ctx, exercises, "Compiling and testing…")
	if err != nil {
		return err
	}
	if asJSON {
		encoder := json.NewEncoder(a.Term.Out)
		encoder.SetIndent("", "  ")
		return encoder.Encode(struct {
			Version   int            `json:"version"`
			At        time.Time      `json:"at"`
			Exercises []runner.Grade `json:"exercises"`
		}{1, time.Now().UTC().Truncate(time.Second), all})
	}
	printGrades(a.Term, all)
	return nil
}

func printGrades(term *terminal.Terminal, all []runner.Grade) {
	solved, raceSkipReason := 0, ""
	term.Printf("%-15s %-8s %-7s %5s %5s  %s\n", "exercise", "state", "tests", "hints", "min", "note")
	for _, g := range all {
		raceSkipReason = cmp.Or(raceSkipReason, g.RaceSkipReason)
		state, remark := "failing", g.Misconception
		if g.Solved {
			state = "solved"
			solved++
		} else if g.Unjudged {
			state = "unjudged"
		}
		if g.Problem != "" {
			remark = g.Problem
		}
		if len(g.Tampered) > 0 {
			remark = "tests were modified"
		}
		term.Printf("%-15s %-8s %3d/%-3d %5d %5d  %s\n",
			g.Title, state, g.Passed, len(g.Tests), g.Hints, g.ActiveMinutes, remark)
	}
	term.Printf("%d of %d solved.\n", solved, len(all))
	if raceSkipReason != "" {
		term.Println(term.Wrap("Not checked for data races: "+raceSkipReason, ""))
	}
}
