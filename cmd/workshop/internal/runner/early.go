package runner

import (
	"context"
	"slices"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/diagnose"
	"github.com/protocluster/workshop/cmd/workshop/internal/learner"
	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
	"github.com/protocluster/workshop/cmd/workshop/internal/report"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
)

// An early pass is one that has not been checked for data races yet. It is saved as such, so that the book and every
// command show it, and the next watch checks it if this one doesn't.

// An earlyPass is the latest early pass of an exercise, and what has become of it.
type earlyPass struct {
	unchecked *trial // nil once the check is done or given up; the tracker presumes the pass until then
	isSettled bool   // TryEarly or Confirm has since returned a verdict that is no early pass
}

// TryEarly is like [Runner.Try], but may return an early pass, which the caller must confirm with [Runner.Confirm].
//
// A stage of a project never passes early. Its pass outlasts changes to the code, so the code might be gone before its check.
// Neither does code whose latest run failed, because the cause may have been a data race.
func (rn *Runner) TryEarly(ctx context.Context, e *course.Exercise) (*report.Verdict, error) {
	if err := rn.WarnModified(e); err != nil {
		return nil, err
	}
	mayPassEarly := !e.IsStage() && !e.Judged && rn.Detector.IsEnabled()
	v, err := rn.attempt(ctx, &trial{exercise: e, isWork: always, postponesRaces: mayPassEarly})
	if err == nil && !v.IsEarly {
		rn.settleEarly(e)
	}
	return v, err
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
	rn.tracker.Presume(t.exercise, t.tested)
	rn.WarnUnsaved(rn.Save(v))
	rn.early[t.exercise] = earlyPass{unchecked: t}
}

// dropEarly gives up the check of e's early pass, if it has one.
func (rn *Runner) dropEarly(e *course.Exercise) {
	if rn.early[e].unchecked != nil {
		rn.early[e] = earlyPass{}
	}
	rn.tracker.StopPresuming(e)
}

// settleEarly notes that another kind of verdict has replaced e's early pass, if it has had one. The caller has dropped that pass.
func (rn *Runner) settleEarly(e *course.Exercise) {
	if rn.HasPassedEarly(e) {
		rn.early[e] = earlyPass{isSettled: true}
	}
}

// HasPassedEarly reports whether the learner has seen an early pass of e, whatever has become of it.
func (rn *Runner) HasPassedEarly(e *course.Exercise) bool {
	_, ok := rn.early[e]
	return ok
}

// IsUnsettled reports whether the caller of [Runner.TryEarly] has yet to get a final verdict for an early pass of e.
// That includes a pass whose check has been given up.
func (rn *Runner) IsUnsettled(e *course.Exercise) bool {
	return rn.HasPassedEarly(e) && !rn.early[e].isSettled
}

// Unconfirmed returns the exercise whose early pass is the next to be checked, or nil. It follows the order of the course, because an
// exercise may build on an earlier one. It drops a pass whose code has changed, which can no longer be checked.
func (rn *Runner) Unconfirmed() *course.Exercise {
	rn.AdoptEarlyPasses()
	for _, e := range rn.course.All() {
		t := rn.early[e].unchecked
		if t == nil {
			continue
		}
		if code, err := progress.Fingerprint(e); err == nil && code == t.tested.Code {
			return e
		}
		rn.dropEarly(e)
	}
	return nil
}

// AdoptEarlyPasses takes on the checks that another process has left undone.
func (rn *Runner) AdoptEarlyPasses() {
	p, _ := rn.tracker.Store.Load() // without progress, nothing has passed
	for _, e := range rn.course.All() {
		if record := p.Exercises[e.ID]; record.HasEarlyPass() && !rn.HasPassedEarly(e) {
			tested := learner.Fingerprints{Code: record.Early.Code}
			rn.early[e] = earlyPass{unchecked: &trial{exercise: e, isWork: always, tested: tested}}
		}
	}
}

// Confirm checks the early pass of e, which [Runner.Unconfirmed] has just named, for data races. It records and returns the final verdict.
// If ctx is done first, the pass stays early. Any other error withdraws it.
func (rn *Runner) Confirm(ctx context.Context, e *course.Exercise) (*report.Verdict, error) {
	v, err := rn.finish(ctx, *rn.early[e].unchecked)
	switch {
	case err == nil:
		rn.settleEarly(e)
	case ctx.Err() == nil:
		rn.dropEarly(e)
		rn.RemoveVerdict(e)
	}
	return v, err
}

// finish turns t, a copy of an early pass, into a final verdict. It starts over if t has been adopted, or if the saved
// passes choose other parts than those that t ran with.
func (rn *Runner) finish(ctx context.Context, t trial) (*report.Verdict, error) {
	e := t.exercise
	if t.result == nil || !slices.Equal(t.parts.own, rn.chooseParts(false, e).own) {
		return rn.Attempt(ctx, e, t.options, t.isWork)
	}
	t.parts.isEarly, t.postponesRaces = false, false

	results := []*suite.Result{new(*t.result)}
	discardIfChanged(results[0], t.tested) // which saves the check
	if err := rn.races(ctx, results, t.parts, "Checking "+e.Title+" for data races. You need not wait."); err != nil {
		return nil, err
	}

	t.result = results[0]
	t.causes = func() []string { return diagnose.Pointers(ctx, e) }
	return rn.conclude(context.WithoutCancel(ctx), &t) // another check might miss a race that this one has found
}
