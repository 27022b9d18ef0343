package main

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/cli"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
	"github.com/protocluster/workshop/cmd/workshop/internal/wallet"
	"github.com/protocluster/workshop/cmd/workshop/internal/wholelab"
)

// help prints the commands in groups.
func help(term *terminal.Terminal) {
	headings := map[string]string{ // keyed by the first command of each group
		"start": "Exercises",
		"demo":  "Running a cluster",
		"join":  "In a class with an instructor",
		"room":  "For instructors and authors",
	}
	term.Println(term.Wrap("go tool workshop guides you through the exercises. Run it without a command to see what to do next.", ""))
	for _, c := range commands() {
		if heading := headings[c.name]; heading != "" {
			term.Printf("\n%s:\n", heading)
		}
		const indent = "                             "
		what := fmt.Sprintf("  %-*s", len(indent)-2, strings.TrimSpace(c.name+" "+c.args))
		term.Println(what + strings.TrimPrefix(term.Wrap(c.brief, indent), indent))
	}
	term.Println("\n" + term.Wrap("Name an exercise by its title, as in first-actor. Its file, directory or number works too. "+
		"The default is the exercise whose directory you are in, or else your current one. Run a command with -h to list its flags.", ""))
}

// explain prints a command's usage and flags.
func explain(ctx context.Context, a *cli.App, c command, args []string) error {
	if c.name == "lab" && slices.Index(args, "wallet") == 0 {
		c.args = "wallet [SCENARIO...]"
		c.brief = "score your lease, wallet and balance on Consul; the scenarios are " +
			terminal.Series(wallet.Scenarios, "and") + ", and all run by default"
	}
	if c.name == "lab" && slices.Index(args, "scratch") == 0 {
		c.args = "scratch [SCENARIO...]"
		c.brief = "judge your member of From scratch on Consul; all scenarios run by default"
	}
	if c.name == "lab" && slices.Index(args, "parts") == 0 {
		c.args = "parts [PART...]"
		c.brief = "run a cluster that is made of your six parts, and show the harm that each prevents; the parts are " +
			terminal.Series(wholelab.Parts, "and") + ", and all run by default"
	}
	if c.name == "lab" && slices.Index(args, "whole") == 0 {
		c.args = "whole"
		c.brief = "run your member of Whole cluster as three processes, and kill, restart and pause the host of user/123"
	}
	a.Term.Printf("%s\n%s\n", strings.TrimSpace("go tool workshop "+c.name+" "+c.args), a.Term.Wrap(c.brief, "  "))
	if c.args == "" {
		return nil
	}
	if c.name == "lab" && len(args) == 1 {
		a.Term.Println()
		return c.run(ctx, a, nil) // lists the lab's subcommands
	}
	return a.PrintUsage(c.run(ctx, a, args))
}
