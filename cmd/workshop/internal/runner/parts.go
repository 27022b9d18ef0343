package runner

import (
	"context"
	"fmt"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/learner"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
)

// checkRequiredParts sets r.Unsolved to the required parts that have not passed, according to known. It first tests those
// that are started, since they may be correct.
func (rn *Runner) checkRequiredParts(ctx context.Context, r *suite.Result, known *learner.Tracker) error {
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
