package suite

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
	"github.com/protocluster/workshop/cmd/workshop/internal/scratch"
	"github.com/protocluster/workshop/cmd/workshop/internal/variant"
)

// judgeDir returns the directory in which the judge is kept between runs.
func judgeDir(root string) string { return filepath.Join(root, variant.Cache, "scratch") }

// judge is [Run] for an exercise whose lab judges it. It builds the learner's program, unless o names another.
func judge(ctx context.Context, root string, e *course.Exercise, o Options) (*Result, error) {
	var lab scratch.Options
	if o.Lab != nil {
		lab = *o.Lab
	}
	lab.TraceDir = o.TraceDir
	r := &Result{Exercise: e, Ended: Failed, Partial: len(lab.Scenarios) > 0}
	if lab.Program == "" {
		dir, err := os.MkdirTemp("", "workshop-member-") // a later build must not replace a member that is being restarted
		if err != nil {
			return nil, err
		}
		defer os.RemoveAll(dir)
		err = labproc.Build(ctx, o.Notifier, root, o.Overlay, dir, "./"+e.LearnerDir())
		if broken, ok := errors.AsType[*labproc.BuildError](err); ok {
			r.Ended, r.Build = Broken, strings.Split(broken.Output, "\n")
			return r, nil
		} else if err != nil {
			return nil, err
		}
		lab.Program = filepath.Join(dir, e.Dir)
	}
	program, err := scratch.BuildJudge(ctx, o.Notifier, root, judgeDir(root))
	if err != nil {
		return nil, err
	}
	if r.Lab, r.noVerdict = scratch.Judge(ctx, program, lab); r.noVerdict != nil {
		return r, ctx.Err() // the results of other exercises still count
	}
	if !slices.ContainsFunc(r.Lab.Results, func(s scratch.Result) bool { return !s.Outcome.Passes() }) {
		r.Ended = Passed
	}
	return r, nil
}
