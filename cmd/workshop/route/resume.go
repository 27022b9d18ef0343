package route

import "slices"

// Resume returns the stop at which the learner continues: the lab that is due, the introduction to an exercise that they have not
// begun, or the lesson of [Route.Current]. It returns nil if nothing is left.
func (r *Route) Resume() *Stop {
	due, e := r.DueLab(), r.Current()
	switch {
	case due != nil:
		return r.At(r.LabAfter(due).Page)
	case e == nil || !r.learner.isOpen(e):
		return nil
	}
	return r.entrance(e)
}

// entrance returns the first introduction to e, or e's lesson if it has none or the learner has already turned to it.
func (r *Route) entrance(e *Exercise) *Stop {
	isNew := !r.learner.hasBegun(e) && e != r.tested()
	if introductions, _ := r.Approach(e); len(introductions) > 0 && isNew {
		return introductions[0]
	}
	return r.At(e.Page())
}

// AwaitsLab reports whether e, which may be nil, has passed and leads to a lab that the learner has not run since.
// Such a lab is the next step, but no exercise depends on it.
func (r *Route) AwaitsLab(e *Exercise) bool {
	return e != nil && r.LabAfter(e) != nil && !r.OmitsLab(e) && !r.learner.isOpen(e) && !r.learner.Passes[e.ID].RanLab
}

// DueLab returns the exercise whose lab is the learner's next step, or nil. That is the exercise that was tested last. Once all the
// exercises of an agenda have passed, it is also one whose [LabStep] is open, whatever the order in which they passed.
func (r *Route) DueLab() *Exercise {
	if tested := r.tested(); r.AwaitsLab(tested) {
		return tested
	}
	staysOnAgenda := r.onAgenda && !r.learner.isOpen(r.Current())
	for _, step := range r.LabSteps() {
		if staysOnAgenda && step.State == StepOpen {
			return step.After
		}
	}
	return nil
}

// Current returns the exercise that was tested last, until it passes, and then [Route.Ahead].
func (r *Route) Current() *Exercise {
	if tested := r.tested(); tested != nil && r.learner.isOpen(tested) {
		return tested
	}
	return r.Ahead()
}

// Ahead returns the first open exercise from the learner's place in [Route.Exercises] on, as [Route.FirstOpen] finds it.
// After an optional exercise or track, the required exercises of its chapter come first.
func (r *Route) Ahead() *Exercise {
	tested, ahead := r.tested(), r.fromPlace()
	required := r.afterDetour(tested)
	if required == nil {
		return ahead
	}
	if staysOnTrack := tested.InTrack() && ahead.Section() == tested.Section(); staysOnTrack {
		return ahead
	}
	return required
}

// afterDetour returns the first open required exercise in the chapter of detour or, on an agenda, the one at which the learner left
// that chapter's exercises. It returns nil if there is none, if detour is nil or not optional, or if the learner has only read the chapter.
func (r *Route) afterDetour(detour *Exercise) *Exercise {
	if detour == nil || !r.Optional(detour) {
		return nil
	}
	candidates := r.Exercises()
	if r.onAgenda { // the class may have left earlier exercises unfinished
		candidates = []*Exercise{r.fromPlace()}
	}
	isDue := func(e *Exercise) bool {
		return e.Chapter() == detour.Chapter() && !r.Optional(e) && r.learner.isOpen(e)
	}
	hasStarted := slices.ContainsFunc(detour.Chapter().Exercises, r.learner.hasWorkedOn)
	if i := slices.IndexFunc(candidates, isDue); i >= 0 && hasStarted {
		return candidates[i]
	}
	return nil
}

// fromPlace is like [Route.Ahead], but ignores detours.
func (r *Route) fromPlace() *Exercise {
	exercises := r.Exercises()
	if len(exercises) == 0 {
		return nil
	}
	from := r.tested()
	if !slices.Contains(exercises, from) { // such as an exercise that the class skips
		from = exercises[max(0, slices.IndexFunc(exercises, func(e *Exercise) bool { return e.ID == r.learner.Place }))]
	}
	return r.FirstOpen(exercises, slices.IndexFunc(exercises, func(e *Exercise) bool {
		return e == from || from.IsStage() && e.Chapter() == from.Chapter() // a stage may have broken an earlier one
	}))
}

// tested returns the exercise that the learner last chose to test, or nil.
func (r *Route) tested() *Exercise {
	e, _ := r.course.Exercise(r.learner.Tested)
	return e
}

// FirstOpen returns the first of exercises that has not passed, searching from an index and wrapping
// around. Skipped exercises come last. If all have passed, FirstOpen returns the last exercise.
func (r *Route) FirstOpen(exercises []*Exercise, from int) *Exercise {
	order := slices.Concat(exercises[from:], exercises[:from])
	for _, e := range order {
		if r.learner.isOpen(e) && !r.Skipped(e, exercises) {
			return r.firstNeed(e, exercises)
		}
	}
	if i := slices.IndexFunc(order, r.learner.isOpen); i >= 0 {
		return order[i]
	}
	return exercises[len(exercises)-1]
}

// firstNeed returns e, unless e is a lab that runs the code of one of exercises that is still open.
// Then it returns that exercise.
func (r *Route) firstNeed(e *Exercise, exercises []*Exercise) *Exercise {
	if !e.HasCode() && !r.onAgenda {
		for _, need := range exercises {
			if r.learner.isOpen(need) && slices.Contains(e.Needs, need.ID) {
				return need
			}
		}
	}
	return e
}

// Optional reports whether the learner may leave e out. An agenda requires all of its exercises.
func (r *Route) Optional(e *Exercise) bool {
	return !r.Requires(e) && (!r.onAgenda || !r.LeadsTo(r.At(e.Page())))
}

// Skipped reports whether e is an optional exercise that the learner has not begun, or has left for a later one of exercises.
// The exercises of a track that the learner follows are never skipped.
func (r *Route) Skipped(e *Exercise, exercises []*Exercise) bool {
	if !r.Optional(e) || r.LeadsTo(r.At(e.Page())) {
		return false
	}
	return !r.learner.hasBegun(e) || slices.ContainsFunc(exercises[slices.Index(exercises, e)+1:], r.learner.hasBegun)
}
