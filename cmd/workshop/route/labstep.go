package route

import "slices"

// A LabStep is a run of a lab that counts as a step of the course.
type LabStep struct {
	After *Exercise // its Lab describes the run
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
		if s.Kind != Lab || !s.Exercise.HasLabStep() {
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
