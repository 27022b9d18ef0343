package code

import (
	"context"
	"flag"
	"fmt"
	"slices"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/cli"
	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/learner"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
	"github.com/protocluster/workshop/cmd/workshop/internal/variant"
	"github.com/protocluster/workshop/cmd/workshop/internal/wallet"
)

// walletLab is the name under which catchup accepts the wallet lab.
const walletLab = "wallet-lab"

const catchUpTargets = "name wallet, balance, " + walletLab + ", or a later stage of the capstone, such as resale"

// CatchUp installs the reference solutions that come before a stage of the capstone, a part of the wallet lab or that lab
// itself. It backs up the learner's code first, and marks nothing as passed.
func CatchUp(ctx context.Context, a *cli.App, args []string) error {
	var yes bool
	names, err := cli.ParseFlags("catchup", args, func(f *flag.FlagSet) {
		f.BoolVar(&yes, "yes", false, "install without asking for confirmation")
	})
	if err != nil {
		return err
	}
	parts := walletParts(a.Course)
	if course.Slug(strings.Join(names, " ")) == walletLab {
		return catchUpParts(ctx, a, parts, nil, yes)
	}
	if len(names) == 0 {
		return cli.Usagef("catchup needs the stage or exercise that you want to work on; " + catchUpTargets)
	}
	e, err := a.OneExercise("catchup", names)
	if err != nil {
		return err
	}
	if i := slices.Index(parts, e); i > 0 {
		return catchUpParts(ctx, a, parts[:i], e, yes)
	}
	return catchUpStage(ctx, a, e, yes)
}

// walletParts returns the exercises for which the wallet lab has no stand-in, in order.
func walletParts(c *course.Course) []*course.Exercise {
	return slices.DeleteFunc(c.Exercises(), func(e *course.Exercise) bool {
		return !slices.Contains(wallet.Exercises, e.ID) || e.ID == wallet.PlacementExercise
	})
}

// catchUpParts installs the solutions to those of parts that have not passed. The learner continues with next or, if that
// is nil, with the wallet lab.
func catchUpParts(ctx context.Context, a *cli.App, parts []*course.Exercise, next *course.Exercise, yes bool) error {
	missing := slices.DeleteFunc(a.Tracker.NotPassed(parts), learner.HasSolution)
	titles := terminal.Series(course.Titles(missing), "and")
	if len(missing) > 0 && !yes {
		question := fmt.Sprintf("Replace your code for %s with the solution?\nYour files will be backed up first.", titles)
		if yes, err := a.Term.Ask(ctx, question); err != nil || !yes {
			return err
		}
	}
	for _, part := range missing {
		files, err := variant.Reference(part)
		if err != nil {
			return err
		}
		if err := replaceCode(a, part, files); err != nil {
			return err
		}
		forgetVerdict(a, part)
	}
	outcome, command := "There is nothing to install", "lab wallet"
	if len(missing) > 0 {
		outcome = "Installed the solution to " + titles
	}
	if next != nil {
		a.Tracker.MoveTo(next)
		command = "watch " + next.Name()
	}
	a.Term.Printf("%s. Continue with:\n  go tool workshop %s\n", outcome, command)
	return nil
}

// catchUpStage replaces the learner's project with the solution to the stages before e.
func catchUpStage(ctx context.Context, a *cli.App, e *course.Exercise, yes bool) error {
	previous, files, err := startingPoint(e)
	if err != nil {
		return err
	}
	if !learner.CaughtUp(e) {
		if !yes {
			question := fmt.Sprintf("Replace %s with the solution to %s?\nYour files will be backed up first.",
				previous.LearnerDir(), previous.Title)
			if yes, err = a.Term.Ask(ctx, question); err != nil || !yes {
				return err
			}
		}
		if err := replaceCode(a, previous, files); err != nil {
			return err
		}
		_, undone := previous.Stages()
		for _, stage := range undone {
			if !stage.Separate {
				forgetVerdict(a, stage)
			}
		}
	}
	a.Tracker.MoveTo(e)
	a.Term.Printf("%s has the solution to %s. Continue with:\n  go tool workshop watch %s\n",
		previous.LearnerDir(), previous.Title, e.Name())
	return nil
}

// startingPoint returns the stage before e and the files of its reference solution.
func startingPoint(e *course.Exercise) (previous *course.Exercise, files map[string][]byte, err error) {
	earlier, _ := e.Stages()
	if len(earlier) == 0 {
		return nil, nil, cli.Usagef("%s has no earlier stages; %s", e.Title, catchUpTargets)
	}
	previous = earlier[len(earlier)-1]
	files, err = variant.Reference(previous)
	return previous, files, err
}
