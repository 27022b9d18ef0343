package labs

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os/exec"
	"path/filepath"
	"strconv"

	"github.com/protocluster/workshop/cmd/workshop/internal/cli"
	"github.com/protocluster/workshop/cmd/workshop/internal/cmd/guide"
	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
	"github.com/protocluster/workshop/cmd/workshop/internal/report"
	"github.com/protocluster/workshop/cmd/workshop/internal/scratch"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
)

// labScratch judges a member for From scratch. A run of the learner's own code in every scenario is that exercise's test.
func labScratch(ctx context.Context, a *cli.App, args []string) error {
	o := a.Runner.ScratchOptions()
	showTrace, err := parseScratchOptions(o, args)
	if err != nil {
		return err
	}
	e, err := a.Course.Exercise(scratch.Exercise)
	if err != nil {
		return err
	}
	counts := o.Program == "" && len(o.Scenarios) == 0
	v, err := judgeScratch(ctx, a, e, o, counts)
	if err != nil {
		return err
	}
	switch {
	case !counts || v.Lab == nil:
		v.Print(a.Term)
	case v.Kind == report.Passed:
		if err := guide.PrintPassedStages(a, v); err != nil {
			return err
		}
	default:
		v.PrintFailedStage(a.Term)
	}
	if showTrace && v.Lab != nil && v.Lab.Featured().Trace != "" {
		openLabTrace(ctx, a, v.Lab.Featured().Trace)
	}
	if counts {
		a.NotifyRoom(ctx, v)
	}
	if v.Kind != report.Passed {
		return cli.ErrFailed
	}
	return nil
}

// judgeScratch runs the lab, and records the run as an attempt at e if it counts.
func judgeScratch(ctx context.Context, a *cli.App, e *course.Exercise, o *scratch.Options, counts bool) (*report.Verdict, error) {
	if counts {
		a.Tracker.MoveTo(e)
		return a.Runner.Try(ctx, e, suite.Options{Lab: o})
	}
	r, err := a.Runner.Run(ctx, e, suite.Options{Lab: o})
	if err != nil {
		return nil, err
	}
	return report.Of(a.Course, r, report.History{}), nil
}

func parseScratchOptions(o *scratch.Options, args []string) (showTrace bool, err error) {
	var names []string
	for _, s := range scratch.Scenarios {
		names = append(names, s.Name)
	}
	o.Scenarios, err = cli.ParseFlags("lab scratch", args, func(f *flag.FlagSet) {
		f.Func("program", "judge the executable at this `path` instead of your code, and record nothing", func(path string) (err error) {
			o.Program, err = executable(path)
			return err
		})
		consulFlag(f, &o.Consul)
		f.BoolVar(&showTrace, "trace", false, "open the trace of the first failure, or of the scenario that you name: "+
			terminal.Series(names, "or"))
	})
	if err != nil {
		return false, err
	}
	for _, name := range o.Scenarios {
		if scratch.StageOf(name) == 0 {
			return false, cli.Usagef("unknown scenario %q; use %s", name, terminal.Series(names, "or"))
		}
	}
	if o.Program != "" {
		o.Previous, o.Best = "", 0
		o.Command += " -program " + strconv.Quote(o.Program)
	}
	o.Command += repeatFlags(labproc.Mine, o.Consul)
	return showTrace, nil
}

// executable returns the absolute path of a program.
func executable(path string) (string, error) {
	path, err := filepath.Abs(path)
	if err != nil {
		return "", err
	}
	if _, err := exec.LookPath(path); err != nil {
		return "", fmt.Errorf("%w; name a compiled program, or a script that begins with #! and may be executed", errors.Unwrap(err))
	}
	return path, nil
}
