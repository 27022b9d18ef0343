package main

import (
	"context"
	"flag"
	"fmt"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/variant"
)

// catchUp backs up the learner's project, and replaces it with the reference solution to the stages
// before the named one. It marks none of them as passed.
func catchUp(ctx context.Context, a *app, args []string) error {
	var yes bool
	names, err := flags("catchup", args, func(f *flag.FlagSet) { f.BoolVar(&yes, "yes", false, "install without asking for confirmation") })
	if err != nil {
		return err
	}
	if len(names) != 1 {
		return &usageError{"catchup needs the stage that you want to work on: go tool workshop catchup resale"}
	}
	e, err := a.one("catchup", names)
	if err != nil {
		return err
	}
	previous, files, err := startingPoint(e)
	if err != nil {
		return err
	}
	if !caughtUp(e) {
		if !yes {
			question := fmt.Sprintf("Replace %s with the solution to %s?\nYour files will be backed up first.",
				previous.LearnerDir(), title(previous))
			if yes, err = a.term.ask(ctx, question); err != nil || !yes {
				return err
			}
		}
		if err := a.replaceCode(previous, files); err != nil {
			return err
		}
		_, undone := previous.Stages()
		for _, stage := range undone {
			if !stage.Separate {
				a.forgetVerdict(stage)
			}
		}
	}
	a.tracker.moveTo(e)
	a.term.printf("%s has the solution to %s. Continue with:\n  go tool workshop watch %s\n",
		previous.LearnerDir(), title(previous), e.Name())
	return nil
}

// startingPoint returns the stage before e and the files of its reference solution.
func startingPoint(e *course.Exercise) (previous *course.Exercise, files map[string][]byte, err error) {
	earlier, _ := e.Stages()
	if len(earlier) == 0 {
		return nil, nil, &usageError{title(e) + " has no earlier stages; name a later stage of the capstone, such as resale"}
	}
	previous = earlier[len(earlier)-1]
	files, err = variant.Reference(previous)
	return previous, files, err
}

// caughtUp reports whether the learner's project is the reference solution to the stages before e.
func caughtUp(e *course.Exercise) bool {
	previous, files, err := startingPoint(e)
	if err != nil {
		return false
	}
	same, err := hasFiles(previous, files, identical)
	return err == nil && same
}
