package code

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"path"
	"slices"

	"github.com/protocluster/workshop/cmd/workshop/internal/cli"
	"github.com/protocluster/workshop/cmd/workshop/internal/clone"
	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/learner"
	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
	"github.com/protocluster/workshop/cmd/workshop/internal/variant"
)

// Reset backs up the learner's code and restores the stub.
func Reset(ctx context.Context, a *cli.App, args []string) error {
	var yes bool
	names, err := cli.ParseFlags("reset", args, func(f *flag.FlagSet) {
		f.BoolVar(&yes, "yes", false, "reset without asking for confirmation")
	})
	if err != nil {
		return err
	}
	e, err := a.OneExercise("reset", names)
	if err != nil {
		return err
	}
	restoreTexts(ctx, a, e)
	same, err := learner.IsStub(e, learner.Identical)
	if err != nil {
		return err
	}
	what := e.Title
	if e.SharesCode() && e.HasCode() {
		what = e.LearnerDir() + " (the project of all stages)"
	}
	if same {
		a.Runner.RemoveVerdict(e)
		a.Term.Printf("%s is in its original state.\n", what)
		return nil
	}
	if !yes {
		question := fmt.Sprintf("Reset %s? Your files will be backed up first.", what)
		if yes, err = a.Term.Ask(ctx, question); err != nil || !yes {
			return err
		}
	}
	stubs, err := variant.Stubs(e)
	if err != nil {
		return err
	}
	if err := replaceCode(a, e, stubs); err != nil {
		return err
	}
	for _, one := range dependents(e) {
		forgetVerdict(a, one)
	}
	a.Term.Printf("%s is in its original state.\n", what)
	return nil
}

// forgetVerdict removes the result of e's tests, whose code has been replaced.
func forgetVerdict(a *cli.App, e *course.Exercise) {
	a.Tracker.Update(e, func(r *progress.Record) {
		r.Passed = ""
		r.Early = progress.EarlyPass{}
		r.Failing = nil
	})
	a.Runner.RemoveVerdict(e)
}

// dependents returns e and the other exercises whose tests run its code.
func dependents(e *course.Exercise) []*course.Exercise {
	earlier, later := e.Stages()
	if e.Separate {
		return []*course.Exercise{e}
	}
	return slices.Concat(earlier, later, []*course.Exercise{e})
}

// restoreTexts restores the README and the hints of e from Git, if they were deleted.
func restoreTexts(ctx context.Context, a *cli.App, e *course.Exercise) {
	files := []string{path.Join(e.TextDir(), "README.md")}
	if e.HasCode() {
		files = append(files, path.Join(e.TextDir(), "HINTS.md"))
	}
	for _, file := range files {
		if _, err := os.Stat(e.Path(file)); !errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err := clone.Clone(a.Course.Root).Undelete(ctx, file); err != nil {
			fmt.Fprintf(a.Term.Stderr, "%s is missing and could not be restored. Copy it from a new clone.\n%v\n", file, err)
		} else {
			a.Term.Printf("Restored %s.\n", file)
		}
	}
}
