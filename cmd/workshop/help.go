package main

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/cli"
	"github.com/protocluster/workshop/cmd/workshop/internal/cmd/labs"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
)

// help prints the commands that the cluster day needs or, if all is set, every command in groups.
func help(term *terminal.Terminal, all bool) {
	ofTheDay := []string{"start", "book", "watch", "list", "test", "hint", "diff", "reset", "update", "lab"}
	headings := map[string]string{ // keyed by the first command of each group
		"start": "Exercises",
		"demo":  "Running a cluster",
		"join":  "In a class with an instructor",
		"room":  "For instructors and authors",
	}
	term.Println(term.Wrap("go tool workshop guides you through the exercises. Run it without a command to see what to do next.", ""))
	if !all {
		term.Println()
	}
	for _, c := range commands() {
		if !all && !slices.Contains(ofTheDay, c.name) {
			continue
		}
		if heading := headings[c.name]; all && heading != "" {
			term.Printf("\n%s:\n", heading)
		}
		const indent = "                             "
		what := fmt.Sprintf("  %-*s", len(indent)-2, strings.TrimSpace(c.name+" "+c.args))
		term.Println(what + strings.TrimPrefix(term.Wrap(c.brief, indent), indent))
	}
	term.Println("\n" + term.Wrap("Name an exercise by its title, as in first-actor. Its file, directory or number works too. "+
		"The default is the exercise whose directory you are in, or else your current one. Run a command with -h to list its flags.", ""))
	if !all {
		term.Println("\nFor the other commands, run: go tool workshop help -all")
	}
}

// explain prints a command's usage and flags.
func explain(ctx context.Context, a *cli.App, c command, args []string) error {
	if usage, description, ok := labs.Usage(args[0]); c.name == "lab" && ok {
		c.args, c.brief = usage, description
	}
	a.Term.Printf("%s\n%s\n", strings.TrimSpace("go tool workshop "+c.name+" "+c.args), a.Term.Wrap(c.brief, "  "))
	if c.args == "" {
		return nil
	}
	if c.name == "lab" && len(args) == 1 {
		a.Term.Println()
		return labs.Help(ctx, a)
	}
	return a.PrintUsage(c.run(ctx, a, args))
}
