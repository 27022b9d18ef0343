package runner

import (
	"context"
	"fmt"
	"slices"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/learner"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
)

// A partChoice selects the learner's code or the reference solution for each part of an exercise.
//
// It is made once for a verdict, and every run of that verdict uses it. Only a verdict whose choice comes from saved passes may change
// the saved progress. A saved pass lists its stand-ins, so that it is rechecked once the pass of one of those parts is saved.
type partChoice struct {
	own     []*course.Exercise // the reference solution stands in for the other parts
	isEarly bool               // it relies on the early pass of a part, which may be a required one
}

// HasPassed implements [suite.Progress].
func (c partChoice) HasPassed(part *course.Exercise) bool { return slices.Contains(c.own, part) }

// chooseParts chooses the parts of exercises from the saved passes, and from the early ones if mayBeEarly is set.
func (rn *Runner) chooseParts(mayBeEarly bool, exercises ...*course.Exercise) (c partChoice) {
	saved := rn.tracker.Saved()
	for _, e := range exercises {
		for _, part := range slices.Concat(e.PartExercises(), e.RequiredParts()) {
			isSaved := saved.HasPassed(part)
			isEarly := mayBeEarly && !isSaved && rn.tracker.HasPassed(part)
			if (isSaved || isEarly) && slices.Contains(e.Parts, part.ID) {
				c.own = append(c.own, part)
			}
			c.isEarly = c.isEarly || isEarly
		}
	}
	return c
}

// checkRequiredParts sets r.Unsolved to the required parts that have not passed. It first tests those that are started, since they
// may be correct.
func (rn *Runner) checkRequiredParts(ctx context.Context, r *suite.Result, parts partChoice) error {
	known := rn.tracker.Saved()
	if parts.isEarly {
		known = rn.tracker
	}

	var unknown []*course.Exercise
	for _, part := range r.Exercise.RequiredParts() {
		s, err := known.LoadState(part)
		if err != nil {
			return err
		}
		if s == learner.Started || s == learner.Changed {
			unknown = append(unknown, part)
		}
	}
	if len(unknown) > 0 {
		note := fmt.Sprintf("Testing the exercises that %s runs…", r.Exercise.Title)
		if _, err := rn.Grade(ctx, unknown, note); err != nil {
			return err
		}
	}
	r.Unsolved = known.NotPassed(r.Exercise.RequiredParts())
	return nil
}
