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

// LabAfter returns the lab that follows e on r, or nil. That is e's own, or one that r has moved there.
func (r *Route) LabAfter(e *Exercise) *course.LabStep {
	for _, other := range e.Chapter().Exercises {
		if other.Lab != nil && r.movesLabTo(other) == e.ID {
			return other.Lab
		}
	}

	switch {
	case e.Lab == nil, r.extensionOf(e) != nil:
		return nil
	case e.Lab.Unless != "" && (!r.onAgenda || slices.Contains(r.learner.Agenda, e.Lab.Unless)):
		return nil
	}
	return e.Lab
}

// movesLabTo returns the ID of the exercise that e's lab follows on r, or "" if that is e itself.
func (r *Route) movesLabTo(e *Exercise) string {
	if extension := r.extensionOf(e); extension != nil {
		return extension.ID
	}
	if r.Bypasses(e) {
		return e.Lab.OrAfter
	}
	return ""
}

// extensionOf returns the exercise that comes between e and its lab on r, or nil. A learner who has gone past that exercise on
// another route runs the lab right after e.
func (r *Route) extensionOf(e *Exercise) *Exercise {
	i := slices.IndexFunc(e.Chapter().Exercises, func(later *Exercise) bool { return later.Extends == e.ID })
	if i < 0 {
		return nil
	}
	extension := e.Chapter().Exercises[i]

	followsOnRoute := r.Requires(e) && r.Requires(extension)
	if r.onAgenda {
		at := slices.Index(r.learner.Agenda, e.ID)
		followsOnRoute = at >= 0 && slices.Contains(r.learner.Agenda[at:], extension.ID)
	}
	pass, passed := r.learner.Passes[extension.ID]
	ranAnotherLab := pass.RanLab && !r.learner.Passes[e.ID].RanLab
	if !followsOnRoute || passed && (pass.Edition < extension.ExtendsSince || ranAnotherLab) {
		return nil
	}
	return extension
}

// Extended returns the exercise whose lab has moved to follow e on r, because e extends it, or nil. A run of that lab counts for both.
func (r *Route) Extended(e *Exercise) *Exercise {
	if extended := r.find(e.Extends); extended != nil && r.extensionOf(extended) == e {
		return extended
	}
	return nil
}

// Bypasses reports whether r leads to the lab that runs e's code, but not to e. If that lab is e's own, it then follows the exercise
// that its OrAfter names.
func (r *Route) Bypasses(e *Exercise) bool {
	if slices.Contains(r.learner.Agenda, e.ID) {
		return false
	}
	if extended := r.find(e.Extends); extended != nil {
		return r.Waives(e) || slices.Contains(r.learner.Agenda, extended.ID) || r.onAgenda && r.Bypasses(extended)
	}
	if e.Lab == nil || e.Lab.OrAfter == "" {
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
