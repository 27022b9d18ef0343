package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"path"
	"slices"
	"time"

	"github.com/protocluster/workshop/cmd/workshop/internal/atomicfile"
	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
	"github.com/protocluster/workshop/cmd/workshop/internal/variant"
)

// reset backs up the learner's code and restores the stub.
func reset(ctx context.Context, a *app, args []string) error {
	var yes bool
	names, err := flags("reset", args, func(f *flag.FlagSet) { f.BoolVar(&yes, "yes", false, "reset without asking for confirmation") })
	if err != nil {
		return err
	}
	e, err := a.one("reset", names)
	if err != nil {
		return err
	}
	same, err := isStub(e, identical)
	if err != nil {
		return err
	}
	what := title(e)
	if e.IsStage() && e.HasCode() && !e.Separate {
		what = e.LearnerDir() + " (the project of all stages)"
	}
	if same {
		a.term.printf("%s is in its original state.\n", what)
		return nil
	}
	if !yes {
		question := fmt.Sprintf("Reset %s? Your files will be backed up first.", what)
		if yes, err = a.term.ask(ctx, question); err != nil || !yes {
			return err
		}
	}
	names, err = e.Sources(e.LearnerDir()) // includes files that the learner added
	if err != nil {
		return err
	}
	copied, err := backUp(e, names)
	if err != nil {
		return fmt.Errorf("reset failed, and nothing was changed: %w", err)
	}
	if err := restoreStubs(e, names); err != nil {
		if copied != "" {
			err = fmt.Errorf("%w\nYour code was saved in %s", err, copied)
		}
		return err
	}
	for _, one := range dependents(e) {
		a.tracker.update(one, func(r *progress.Record) { r.Passed = "" })
	}
	a.term.printf("%s is in its original state.\n", what)
	if copied != "" {
		a.term.printf("Your code was saved in %s.\nTo restore it, run:\n", copied)
		for _, name := range names {
			a.term.printf("  cp %s/%s.txt %s/%s\n", copied, name, e.LearnerDir(), name)
		}
	}
	return nil
}

// dependents returns e and the other exercises whose tests run its code.
func dependents(e *course.Exercise) []*course.Exercise {
	earlier, later := e.Stages()
	if e.Separate {
		return []*course.Exercise{e}
	}
	return slices.Concat(earlier, later, []*course.Exercise{e})
}

// backUp copies the named files to a new backup directory and returns its path, or ""
// if names is empty.
func backUp(e *course.Exercise, names []string) (string, error) {
	if len(names) == 0 {
		return "", nil
	}
	dir := path.Join(progress.Dir, "copies", e.ID+"-"+time.Now().Format("20060102-150405.000"))
	for _, name := range names {
		text, err := os.ReadFile(e.Path(e.LearnerDir(), name))
		if err != nil {
			return "", err
		}
		// Add an extension so that tools do not treat the copies as source code.
		if err := atomicfile.Write(e.Path(dir, name+".txt"), text); err != nil {
			return "", err
		}
	}
	return dir, nil
}

// restoreStubs overwrites the learner's files with the stubs, then removes generated files
// and any other files that were backed up. A file that cannot be written is left
// unchanged, as is a file created since the backup.
func restoreStubs(e *course.Exercise, copied []string) error {
	stubs, err := variant.Stubs(e)
	if err != nil {
		return err
	}
	for name, text := range stubs {
		if err := atomicfile.Write(e.Path(e.LearnerDir(), name), text); err != nil {
			return err
		}
	}
	rest, err := generatedOf(e)
	if err != nil {
		return err
	}
	for _, name := range copied {
		if _, is := stubs[name]; !is {
			rest = append(rest, e.Path(e.LearnerDir(), name))
		}
	}
	for _, file := range rest {
		if err := os.Remove(file); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}
