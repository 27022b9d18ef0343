package route

import (
	"slices"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
)

// A LabStep is a run of a lab that counts as a step of the course.
type LabStep struct {
	After *Exercise // [Route.LabAfter] describes the run
	State StepState
}

// StepState is how far a learner has come with a [LabStep].
type StepState int

// The states of a step.
const (
	StepOpen    StepState = iota
	StepDone              // the lab has run since the exercise passed
	StepSkipped           // the learner has gone on without it, so it no longer counts
)

// LabSteps returns the runs of labs that count as steps of r, in order.
func (r *Route) LabSteps() []LabStep {
	var steps []LabStep
	for i, s := range r.led {
		if s.Kind != Lab || !r.HasLabStep(s.Exercise) {
			continue
		}
		isBegun := func(later *Stop) bool { return later.Kind == Lesson && r.learner.hasBegun(later.Exercise) }
		wentOn := slices.ContainsFunc(r.led[i+1:], isBegun)

		step := LabStep{After: s.Exercise}
		switch {
		case r.learner.Passes[s.Exercise.ID].RanLab:
			step.State = StepDone
		case wentOn && !r.learner.isOpen(s.Exercise):
			step.State = StepSkipped
		}
		steps = append(steps, step)
	}
	return steps
}

// LabAfter returns the lab that follows e on r, or nil. That is e's own, or that of a later exercise that r bypasses.
func (r *Route) LabAfter(e *Exercise) *course.LabStep {
	for _, later := range e.Chapter().Exercises {
		if r.Bypasses(later) && later.Lab.OrAfter == e.ID {
			return later.Lab
		}
	}
	return e.Lab
}

// Bypasses reports whether the learner reaches e's lab without e. The lab then follows the exercise that its OrAfter names.
func (r *Route) Bypasses(e *Exercise) bool {
	if e.Lab == nil || e.Lab.OrAfter == "" || slices.Contains(r.learner.Agenda, e.ID) {
		return false
	}
	return r.Waives(e) || slices.Contains(r.learner.Agenda, e.Lab.OrAfter)
}

// HasLabStep reports whether the lab that follows e on r counts as a step of the course.
func (r *Route) HasLabStep(e *Exercise) bool {
	lab := r.LabAfter(e)
	return lab != nil && lab.Minutes > 0
}

// LastWithLab returns the last of exercises that a lab follows on r, or nil.
func (r *Route) LastWithLab(exercises []*Exercise) *Exercise {
	for _, e := range slices.Backward(exercises) {
		if r.LabAfter(e) != nil {
			return e
		}
	}
	return nil
}
