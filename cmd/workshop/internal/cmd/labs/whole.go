package labs

import (
	"context"
	"flag"

	"github.com/protocluster/workshop/cmd/workshop/internal/cli"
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
func labWhole(ctx context.Context, a *cli.App, args []string) error {
	o, err := parseWholeOptions(args)
	if err != nil {
		return err
	}
	e, err := a.Course.Exercise(wholelab.Exercise)
	if err != nil {
		return err
	}
	programs, err := buildWhole(ctx, a, e, o.code)
	if err != nil {
		return err
	}

	running, err := startJudge(ctx, a, programs.Start, o.Options)
	if err != nil {
		return err
	}
	defer running.Close()

	screen := wholeScreen{term: a.Term, lesson: e.Page(), options: o}
	screen.printSetup(running.Server)
	return screen.follow(ctx, running.Next)
}

func parseWholeOptions(args []string) (wholeOptions, error) {
	o := wholeOptions{code: labproc.Mine,
		Images: labproc.ConsulImages()}
	rest, err := cli.ParseFlags("lab whole", args, func(f *flag.FlagSet) {
		codeFlag(f, &o.code)
		consulFlag(f, &o.Consul)
	})
	if err == nil && len(rest) > 0 {
		err = cli.Usagef("lab whole always plays all its scenes; omit %q", rest[0])
	}
	return o, err
}

func buildWhole(ctx context.Context, a *cli.App, e *course.Exercise, code labproc.Code) (wholelab.Programs, error) {
	var plan variant.Plan
	if code == labproc.Solutions {
		if err := plan.Solution(e); err != nil {
			return "", err
		}
	}
	return build(ctx, a, wholelab.Programs.Build, "whole", code, &plan)
}
