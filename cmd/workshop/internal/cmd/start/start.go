package start

import (
	"context"
	"flag"
	"fmt"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/agenda"
	"github.com/protocluster/workshop/cmd/workshop/internal/cli"
	"github.com/protocluster/workshop/cmd/workshop/internal/cmd/guide"
	"github.com/protocluster/workshop/cmd/workshop/internal/cmd/watch"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
)

// Run shows what the learner will build, checks the workshop's prerequisites and leads to the first lesson.
func Run(ctx context.Context, a *cli.App, args []string) error {
	var name string
	var all bool
	rest, err := cli.ParseFlags("start", args, func(f *flag.FlagSet) {
		f.StringVar(&name, "agenda", "", "follow the agenda with this `name` instead of the cluster day; all means the complete course")
		f.BoolVar(&all, "all", false, "download and compile all that your agenda or the whole course needs, and then exit")
	})
	if err != nil {
		return err
	}
	if len(rest) > 0 {
		return cli.Usagef("start takes no arguments, got %q; to follow a class, use a flag such as -agenda one-day", rest[0])
	}
	if name != "" {
		chosen, err := agenda.Load(a.Course, name)
		if err != nil {
			return cli.Usagef("%v", err)
		}
		if err := a.Tracker.Choose(chosen); err != nil {
			return err
		}
	}
	if !all { // -all prepares every exercise, and leaves the choice of a course for later
		if err := a.Tracker.WelcomeNewcomer(); err != nil {
			fmt.Fprintln(a.Term.Stderr, err) // the checks say what to do about it
		}
	}
	printOpening(a.Term)
	for _, run := range checks(a, all) {
		c := run(ctx, a)
		if ctx.Err() != nil {
			return ctx.Err()
		}
		mark := a.Term.Paint(terminal.Green, "ok")
		if c.fix != "" {
			mark = a.Term.Paint(terminal.Red, "--")
		}
		a.Term.Printf("  %s  %s\n", mark, strings.TrimSpace(a.Term.Wrap(c.what, "      ")))
		if c.fix != "" {
			a.Term.Println(a.Term.Wrap(c.fix, "      "))
		}
	}
	a.Term.Println()
	if all {
		a.Term.Println("When you are ready to begin, run:\n  go tool workshop start")
		return nil
	}
	return leadToFirstLesson(ctx, a)
}

// leadToFirstLesson introduces the current exercise, and ends with one thing to do. In a terminal, it offers to do that itself.
func leadToFirstLesson(ctx context.Context, a *cli.App) error {
	e, page, err := guide.Orient(a)
	if e == nil || err != nil {
		return err
	}
	a.Term.Println()
	accepted, err := offerBook(ctx, a)
	if err != nil {
		return err
	}
	if accepted {
		address, stop, err := openBook(ctx, a, page)
		if err == nil {
			defer stop()
			return watch.RunFrom(ctx, a, e, address)
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
		a.Term.Printf("%s\n\n", a.Term.Wrap(fmt.Sprintf("You can begin without the book, which failed to start: %v.", err), ""))
	}
	a.Term.Printf("%s\n  go tool workshop watch %s\n", a.Term.Wrap("Leave this running while you read "+page+":", ""), e.Name())
	return nil
}
