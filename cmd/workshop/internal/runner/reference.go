package runner

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/cmd/workshop/internal/variant"
	"github.com/protocluster/workshop/internal/trace"
)

// AddReference repeats t's run with the reference solutions, and adds the result to t's trace.
func (rn *Runner) AddReference(ctx context.Context, e *course.Exercise, t *suite.Test) error {
	own, err := trace.ReadFile(t.TraceFile)
	if err != nil {
		return err
	}
	var plan variant.Plan
	for _, other := range rn.course.Exercises() { // an exercise may build on earlier ones
		if other.HasCode() {
			err = errors.Join(err, plan.Solution(other))
		}
		if other == e {
			break
		}
	}
	overlay, writeErr := plan.Write(rn.course.Root)
	dir, dirErr := os.MkdirTemp("", "workshop-reference-")
	defer os.RemoveAll(dir)
	if err := errors.Join(err, writeErr, dirErr); err != nil {
		return err
	}
	rn.term.ShowStatus("Running the reference solution…")
	defer rn.term.EraseStatus()
	o := suite.Options{
		Overlay: overlay, Run: "^" + t.Name + "$", Seed: own.Seed, Schedule: own.Schedule, Trace: true, TraceDir: dir, Fresh: true,
	}
	if own.Failure != nil {
		o.Subject = own.Failure.Happened
	}
	if _, err := rn.runSuite(ctx, []*course.Exercise{e}, o); err != nil {
		return err
	}
	if own.Reference, err = trace.ReadFile(filepath.Join(dir, filepath.Base(t.TraceFile))); err != nil {
		return fmt.Errorf("its run left no trace: %w", err)
	}
	return own.WriteFile(t.TraceFile)
}

// RemoveReference undoes AddReference on the trace in file.
func RemoveReference(file string) error {
	own, err := trace.ReadFile(file)
	if err != nil || own.Reference == nil {
		return err
	}
	own.Reference = nil
	return own.WriteFile(file)
}
