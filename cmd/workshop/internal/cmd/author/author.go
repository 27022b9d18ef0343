package author

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"slices"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/changelog"
	"github.com/protocluster/workshop/cmd/workshop/internal/checksum"
	"github.com/protocluster/workshop/cmd/workshop/internal/cli"
	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/dockerlab"
	"github.com/protocluster/workshop/cmd/workshop/internal/misconception"
	"github.com/protocluster/workshop/cmd/workshop/internal/scaffold"
	"github.com/protocluster/workshop/cmd/workshop/internal/selfcheck"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
	"github.com/protocluster/workshop/cmd/workshop/internal/variant"
)

// Dispatch runs the command in args, which is verify, author or "lab serve".
func Dispatch(ctx context.Context, args []string, term *terminal.Terminal) error {
	commands := map[string]func(context.Context, *cli.App, []string) error{"verify": verify, "author": author, "lab": serveLab}
	if len(args) == 0 || commands[args[0]] == nil {
		return cli.Usagef(`run "go tool workshop verify" or "go tool workshop author"`)
	}
	a, err := cli.NewApp(ctx, term)
	if err != nil {
		return err
	}

	err = commands[args[0]](ctx, a, args[1:])
	if slices.ContainsFunc(args, cli.AsksForHelp) {
		return a.PrintUsage(err)
	}
	return err
}

// serveLab runs the control server of the lab that verify has started. A lab starts it by running its own program with "lab serve".
func serveLab(ctx context.Context, a *cli.App, args []string) error {
	var project string
	rest, err := cli.ParseFlags("lab", args, func(f *flag.FlagSet) {
		f.StringVar(&project, "project", dockerlab.Project, "Docker Compose project `name`")
	})
	if err != nil {
		return err
	}
	if !slices.Equal(rest, []string{"serve"}) {
		return cli.Usagef(`run "go tool workshop lab"`)
	}
	return dockerlab.Open(a.Course, project, func(format string, args ...any) { a.Term.Printf(format+"\n", args...) }).Serve(ctx)
}

// author runs the subcommands for exercise authors.
func author(ctx context.Context, a *cli.App, args []string) error {
	what := ""
	if len(args) > 0 {
		what, args = args[0], args[1:]
	}
	switch what {
	case "new":
		return authorNew(a, args)
	case "stubs":
		_, err := authorStubs(a, args)
		return err
	case "expand":
		return convertIncorrect(a, what, args, variant.Expand)
	case "patch":
		return convertIncorrect(a, what, args, variant.Compact)
	case "check":
		return authorCheck(ctx, a, args)
	}
	return cli.Usagef("author needs a subcommand: \"author new\" scaffolds an exercise, \"author stubs\" records " +
		"stubs and test checksums, \"author check\" verifies an exercise, and \"author patch\" and \"author expand\" " +
		"convert incorrect solutions to patches and back")
}

// authorNew creates the files for an exercise that the manifest lists as a draft.
func authorNew(a *cli.App, args []string) error {
	if len(args) != 1 || cli.AsksForHelp(args[0]) {
		return cli.Usagef("author new needs the ID of an exercise that its chapter's " + course.Contents +
			" lists as a draft, such as 4.4")
	}
	e, err := a.Course.Draft(args[0])
	if err != nil {
		return err
	}
	files, err := scaffold.Write(e)
	if err != nil {
		return err
	}
	a.Term.Printf("Created %s %s:\n  %s\n", e.ID, e.Title, strings.Join(files, "\n  "))
	a.Term.Printf("Fill in these files, remove \"draft\" from %s, then run \"go tool workshop author check %s\".\nSee "+
		"chapters/AUTHORING.md for details.\n",
		course.Contents, e.ID)
	return nil
}

// authorStubs records the stubs and test checksums of the named exercises, or of all
// exercises if args names none. It returns the names.
func authorStubs(a *cli.App, args []string) ([]string, error) {
	var compatible bool
	names, err := cli.ParseFlags("author", args, func(f *flag.FlagSet) {
		f.BoolVar(&compatible, "compatible", false, "declare that the edited tests fail no solution that passed the released ones")
	})
	if err != nil {
		return nil, err
	}
	exercises, err := cli.SelectExercises(a.Course, names)
	if err != nil {
		return nil, err
	}
	var unexplained []error
	for _, e := range exercises {
		if e.HasCode() {
			if err := variant.SaveStubs(e); err != nil {
				return nil, err
			}
		}
		if e.Judged {
			continue
		}
		if err := checksum.Write(e); err != nil {
			return nil, err
		}
		a.Term.Printf("%s %s: recorded stubs and %s\n", e.ID, e.Title, checksum.Name)
		if err := changelog.Write(e, compatible); err != nil {
			unexplained = append(unexplained, fmt.Errorf("%s: %w", e.ID, err))
		}
	}
	return names, errors.Join(unexplained...)
}

// convertIncorrect calls convert for the incorrect solutions that args names: an exercise,
// optionally followed by misconceptions. It prints the files that were written.
func convertIncorrect(a *cli.App, command string, args []string, convert func(*course.Exercise, string) ([]string, error)) error {
	if len(args) == 0 || slices.ContainsFunc(args, cli.AsksForHelp) {
		return cli.Usagef("author %s needs an exercise, such as 4.4, optionally followed by misconceptions", command)
	}
	exercises, err := cli.SelectExercises(a.Course, args[:1])
	if err != nil {
		return err
	}
	var written []string
	for _, e := range exercises {
		names, err := e.Misconceptions()
		if err != nil {
			return err
		}
		if len(args) > 1 {
			if i := slices.IndexFunc(args[1:], func(name string) bool { return !slices.Contains(names, name) }); i >= 0 {
				return cli.Usagef("%s has no incorrect solution %q; choose from %s",
					e.ID, args[1+i], strings.Join(names, ", "))
			}
			names = args[1:]
		}
		for _, name := range names {
			files, err := convert(e, name)
			if err != nil {
				return err
			}
			written = append(written, files...)
		}
	}
	if len(written) == 0 {
		a.Term.Println("Nothing to convert.")
		return nil
	}
	a.Term.Printf("Wrote:\n  %s\n", strings.Join(written, "\n  "))
	return nil
}

// authorCheck regenerates the derived files of the named exercises and then verifies the
// exercises.
func authorCheck(ctx context.Context, a *cli.App, args []string) error {
	args, err := authorStubs(a, args)
	if err != nil {
		return err
	}
	exercises, err := cli.SelectExercises(a.Course, args)
	if err != nil {
		return err
	}
	p := &selfcheck.Checker{Course: a.Course}
	p.Select(exercises)
	err = p.EachIncorrect(ctx, func(r *suite.Result, w course.Wrong) error { return misconception.WriteFailedTests(r, w.Misconception) })
	if err != nil {
		return err
	}
	return verify(ctx, a, args)
}
