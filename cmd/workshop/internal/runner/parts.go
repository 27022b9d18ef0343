package runner

import (
	"context"
	"fmt"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/learner"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
)

// checkRequiredParts sets r.Unsolved. It first tests the required parts that are started but have not passed, since
// they may be correct.
func (rn *Runner) checkRequiredParts(ctx context.Context, r *suite.Result) error {
	var unknown []*course.Exercise
	for _, part := range r.Exercise.RequiredParts() {
		s, err := rn.tracker.LoadState(part)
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
	r.Unsolved = rn.tracker.NotPassed(r.Exercise.RequiredParts())
	return nil
}
