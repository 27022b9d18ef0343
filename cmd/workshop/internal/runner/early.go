package runner

import (
	"context"
	"slices"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/diagnose"
	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
	"github.com/protocluster/workshop/cmd/workshop/internal/report"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
)

// An early pass is one that has not been checked for data races yet. The book shows it and the tracker presumes it,
// but it is not part of the saved progress.

// TryEarly is like [Runner.Try], but may return an early pass, which the caller must confirm with [Runner.Confirm].
//
// A stage of a project never passes early. Its pass outlasts changes to the code, so the code might be gone before its check.
// Neither does code whose latest run failed, because the cause may have been a data race.
func (rn *Runner) TryEarly(ctx context.Context, e *course.Exercise) (*report.Verdict, error) {
	if err := rn.WarnModified(e); err != nil {
		return nil, err
	}
	mayPassEarly := !e.IsStage() && !e.Judged && rn.Detector.IsEnabled()
	return rn.attempt(ctx, &trial{exercise: e, isWork: always, postponesRaces: mayPassEarly})
}

// hasFailed reports whether the latest run of e failed, and was of the code with the given fingerprint.
func (rn *Runner) hasFailed(e *course.Exercise, code string) bool {
	p, _ := rn.tracker.Store.Load() // without progress, nothing has failed
	return p.Exercises[e.ID].Failed == code
}

// passEarly makes v, the verdict of t, an early pass.
func (rn *Runner) passEarly(t *trial, v *report.Verdict) {
	p, _ := rn.tracker.Progress() // without progress, nothing has been seen
	v.Earlier = rn.earlierFailure(t.result, p.Exercises[t.exercise.ID].Seen, t.tested)
	v.IsEarly = true
	rn.WarnUnsaved(rn.Save(v))
	rn.tracker.Presume(t.exercise, t.tested)
	rn.early = append(rn.early, t)
}

// dropEarly forgets the early pass of e, if it has one.
func (rn *Runner) dropEarly(e *course.Exercise) {
	rn.early = slices.DeleteFunc(rn.early, func(t *trial) bool { return t.exercise == e })
	rn.tracker.StopPresuming(e)
}

// Unconfirmed returns the exercise of the oldest early pass, or nil if there is none. It first drops the passes whose code
// has changed, which can no longer be checked.
func (rn *Runner) Unconfirmed() *course.Exercise {
	for len(rn.early) > 0 {
		oldest := rn.early[0]
		if code, err := progress.Fingerprint(oldest.exercise); err == nil && code == oldest.tested.Code {
			return oldest.exercise
		}
		rn.dropEarly(oldest.exercise)
	}
	return nil
}

// Confirm checks the pass that [Runner.Unconfirmed] has just named for data races, and records and returns the final verdict.
// It shows note meanwhile. If ctx is done first, the pass stays early. Any other error withdraws it.
func (rn *Runner) Confirm(ctx context.Context, note string) (*report.Verdict, error) {
	t := *rn.early[0] // an interrupted check leaves the original as it was
	results := []*suite.Result{new(*t.result)}
	discardIfChanged(results[0], t.tested) // which saves the check
	if err := rn.races(ctx, results, note); err != nil {
		return nil, err
	}

	rn.dropEarly(t.exercise)
	t.result, t.postponesRaces = results[0], false
	t.causes = func() []string { return diagnose.Pointers(ctx, t.exercise) }
	v, err := rn.conclude(context.WithoutCancel(ctx), &t) // the early pass is gone, so its verdict must not be lost
	if err != nil {
		rn.RemoveVerdict(t.exercise)
	}
	return v, err
}
