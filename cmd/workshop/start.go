package main

import (
	"context"
	"flag"
	"fmt"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/agenda"
)

// start shows what the learner will build, checks the workshop's prerequisites and shows where to begin.
func start(ctx context.Context, a *app, args []string) error {
	var name string
	rest, err := flags("start", args, func(f *flag.FlagSet) {
		f.StringVar(&name, "agenda", "", "follow the agenda with this `name`, such as one-day; all means the whole course")
	})
	if err != nil {
		return err
	}
	if len(rest) > 0 {
		return &usageError{fmt.Sprintf("start takes no arguments, got %q; to follow a class, use a flag such as -agenda one-day", rest[0])}
	}
	if name != "" {
		chosen, err := agenda.Load(a.course, name)
		if err != nil {
			return &usageError{err.Error()}
		}
		if err := a.tracker.follow(chosen); err != nil {
			return err
		}
	}
	printOpening(a.term)
	for _, runAndShow := range a.checks() {
		c := runAndShow(ctx)
		if ctx.Err() != nil {
			return ctx.Err()
		}
		mark := a.term.paint(green, "ok")
		if c.fix != "" {
			mark = a.term.paint(red, "--")
		}
		a.term.printf("  %s  %s\n", mark, strings.TrimSpace(a.term.wrap(c.what, "      ")))
		if c.fix != "" {
			a.term.println(a.term.wrap(c.fix, "      "))
		}
	}
	a.term.println()
	if err := next(ctx, a, nil); err != nil {
		return err
	}
	a.term.printf("\n%s\n  go tool workshop book\n", a.term.wrap("To read the lessons in your browser, run this in a second terminal:", ""))
	return nil
}
