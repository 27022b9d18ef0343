package main

import (
	"context"
	"fmt"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/atomicfile"
	"github.com/protocluster/workshop/cmd/workshop/internal/checksum"
	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/misconception"
	"github.com/protocluster/workshop/cmd/workshop/internal/scaffold"
	"github.com/protocluster/workshop/cmd/workshop/internal/selfcheck"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/cmd/workshop/internal/variant"
)

// author runs the subcommands for exercise authors.
func author(ctx context.Context, a *app, args []string) error {
	what := ""
	if len(args) > 0 {
		what, args = args[0], args[1:]
	}
	switch what {
	case "new":
		return authorNew(a, args)
	case "stubs":
		return authorStubs(a, args)
	case "check":
		return authorCheck(ctx, a, args)
	}
	return &usageError{"author needs a subcommand: \"author new\" scaffolds an exercise, \"author stubs\" regenerates " +
		"stubs and test checksums, and \"author check\" verifies an exercise"}
}

// authorNew creates the files for an exercise that the manifest lists as a draft.
func authorNew(a *app, args []string) error {
	if len(args) != 1 {
		return &usageError{"author new needs the ID of an exercise that its chapter's " + course.Contents +
			" lists as a draft, such as 4.4"}
	}
	e, err := a.course.Draft(args[0])
	if err != nil {
		return err
	}
	files, err := scaffold.Write(e)
	if err != nil {
		return err
	}
	fmt.Fprintf(a.out, "Created %s %s:\n  %s\n", e.ID, e.Title, strings.Join(files, "\n  "))
	fmt.Fprintf(a.out, "Fill in these files, remove \"draft\" from %s, then run \"go tool workshop author check %s\".\nSee "+
		"chapters/AUTHORING.md for details.\n",
		course.Contents, e.ID)
	return nil
}

// authorStubs writes the stubs and test checksums of the named exercises, or of all
// exercises if args is empty.
func authorStubs(a *app, args []string) error {
	exercises, err := a.exercises(args)
	if err != nil {
		return err
	}
	for _, e := range exercises {
		if err := writeStubs(e); err != nil {
			return err
		}
		if err := checksum.Write(e); err != nil {
			return err
		}
		fmt.Fprintf(a.out, "%s %s: wrote stubs and %s\n", e.ID, e.Title, checksum.Name)
	}
	return nil
}

func writeStubs(e *course.Exercise) error {
	if !e.HasCode() {
		return nil
	}
	stubs, err := variant.Stubs(e)
	if err != nil {
		return err
	}
	for name, text := range stubs {
		if err := atomicfile.Write(e.Path(e.LearnerDir(), name), text); err != nil {
			return err
		}
	}
	return nil
}

// authorCheck regenerates the derived files of the named exercises and then verifies the
// exercises.
func authorCheck(ctx context.Context, a *app, args []string) error {
	if err := authorStubs(a, args); err != nil {
		return err
	}
	p := &selfcheck.Checker{Course: a.course}
	var err error
	if p.Exercises, err = a.exercises(args); err != nil {
		return err
	}
	err = p.EachIncorrect(ctx, func(r *suite.Result, w course.Wrong) error { return misconception.WriteFailedTests(r, w.Misconception) })
	if err != nil {
		return err
	}
	return verify(ctx, a, args)
}
