package main

import (
	"context"
	"flag"
	"path/filepath"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
	"github.com/protocluster/workshop/cmd/workshop/internal/variant"
	"github.com/protocluster/workshop/cmd/workshop/internal/wholelab"
)

// wholeOptions holds the command line of "lab whole".
type wholeOptions struct {
	wholelab.Options

	code labproc.Code
}

// labWhole runs the lab of Whole cluster, and prints each scene's verdict as it ends.
func labWhole(ctx context.Context, a *app, args []string) error {
	o, err := parseWholeOptions(args)
	if err != nil {
		return err
	}
	e, err := a.course.Exercise(wholelab.Exercise)
	if err != nil {
		return err
	}
	programs, err := a.buildWhole(ctx, e, o.code)
	if err != nil {
		return err
	}

	a.term.ShowStatus("Starting Consul…")
	running, err := programs.Start(ctx, o.Options)
	a.term.EraseStatus()
	if err != nil {
		return err
	}
	defer running.Close()

	screen := wholeScreen{term: a.term, lesson: e.Page(), options: o}
	screen.printSetup(running.Server)
	return screen.follow(ctx, running.Next)
}

func parseWholeOptions(args []string) (wholeOptions, error) {
	o := wholeOptions{code: labproc.Mine}
	o.Images = labproc.ConsulImages()
	rest, err := flags("lab whole", args, func(f *flag.FlagSet) {
		codeFlag(f, &o.code)
		consulFlag(f, &o.Consul)
	})
	if err == nil && len(rest) > 0 {
		err = usagef("lab whole always plays all its scenes; omit %q", rest[0])
	}
	return o, err
}

func (a *app) buildWhole(ctx context.Context, e *course.Exercise, code labproc.Code) (wholelab.Programs, error) {
	var plan variant.Plan
	if code == labproc.Solutions {
		if err := plan.Solution(e); err != nil {
			return "", err
		}
	}
	overlay, err := plan.Write(a.course.Root)
	if err != nil {
		return "", err
	}

	a.term.ShowStatus("Compiling the lab, which can take a minute the first time…")
	defer a.term.EraseStatus()
	programs := wholelab.Programs(filepath.Join(a.course.Root, variant.Cache, "whole-"+string(code)))
	return programs, programs.Build(ctx, a.course.Root, overlay)
}
