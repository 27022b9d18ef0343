package main

import (
	"context"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/diagnose"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
)

// steps finds the steps that led to a crash by rerunning the crashed test with the same
// seeds and having it print each step immediately. It does not rerun a test that timed
// out.
func (a *app) steps(ctx context.Context, r *suite.Result, o suite.Options) error {
	t := r.Last()
	v := diagnose.Of(r)
	if t == nil || v == nil || v.TimedOut || r.Ended == suite.Broken {
		return nil
	}
	o.Steps, o.Run = true, "^"+t.Name+"$"
	again, err := suite.Run(ctx, a.course.Root, []*course.Exercise{r.Exercise}, o)
	if err != nil {
		return err
	}
	if same := again[0].Test(t.Name); same != nil {
		t.Steps = same.Steps
	}
	return nil
}
