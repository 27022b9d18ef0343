package watch

import (
	"cmp"
	"slices"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/learner"
)

// A worklist decides what watch tests next. Its methods are pure: each takes a save, a key or a result, and returns a new worklist.
//
// An exercise stays in the queue until it gets a verdict, so a run can be canceled at any time without losing a pass.
type worklist struct {
	shown *course.Exercise   // the exercise whose verdict fills the screen; never nil
	queue []*course.Exercise // the exercises whose current code has no verdict, each once

	// keepsPlace is set if shown doesn't count as the learner's place in the course. That is so after a save of an exercise
	// that is out of order, until it fails: one that passes at once may be a pasted answer. For an exception, see WouldSkipWork.
	keepsPlace bool

	// The stages of a project share their code, so a save doesn't tell which stage it is for. A learner who works faster than
	// the tests run may save the code for one stage, and then for the next. Each pass is therefore matched with one save, and
	// the following stage is tested for as long as saves are left. A failure accounts for all of them.
	stage          *course.Exercise // the one that is being worked on, or nil
	unmatchedSaves int              // of the project's code
}

// newWorklist returns a worklist that shows first, and then catches up on the code that was saved while nothing was watching.
func newWorklist(at *learner.Position, now learner.Snapshot, first *course.Exercise) worklist {
	var w worklist
	for _, e := range at.All {
		if at.IsUnfinished(e) && at.Exercises[e.ID].Failed != now[e] && !e.SharesCode() {
			w.queue = append(w.queue, e)
		}
	}
	return w.show(first)
}

// next returns the exercise to test, or nil if every verdict is up to date.
func (w worklist) next() *course.Exercise {
	switch {
	case w.isQueued(w.shown):
		return w.shown
	case w.isQueued(w.stage): // before the other stages, which are not tested if the code doesn't build
		return w.stage
	case len(w.queue) > 0:
		return w.queue[0]
	}
	return nil
}

// show makes e the next exercise to test, and gives it the screen.
func (w worklist) show(e *course.Exercise) worklist {
	w.shown = e
	w.keepsPlace = false
	if e.SharesCode() {
		w.stage = e
	}
	return w.enqueue(e)
}

// afterWithdrawal gives the screen to e, whose early pass has just been replaced by a failure.
func (w worklist) afterWithdrawal(e *course.Exercise) worklist {
	w.shown = e
	w.keepsPlace = false
	return w
}

// afterSave handles a save that has changed the fingerprints of some exercises, which are in the order of the course.
func (w worklist) afterSave(at *learner.Position, changed []*course.Exercise) worklist {
	var edited, stages []*course.Exercise
	for _, e := range changed {
		isNewStub := at.States[e] == learner.Untouched && e != w.shown // which update or reset has written
		switch {
		case e.SharesCode():
			stages = append(stages, e)
		case isNewStub:
		case e.HasCode():
			w = w.enqueue(e)
			edited = append(edited, e)
		default:
			w = w.enqueue(e)
		}
	}
	if len(stages) > 0 && (at.States[stages[0]] != learner.Untouched || w.shown.SharesCode()) {
		w = w.afterProjectSave(at, stages)
		edited = append(edited, w.stage)
	}

	// A lab has no code of its own, so it is repaired by editing exercises that have passed.
	repairsLab := !w.shown.HasCode() && slices.Contains(changed, w.shown) &&
		!slices.ContainsFunc(edited, func(e *course.Exercise) bool { return at.Exercises[e.ID].Passed == "" })
	if len(edited) == 0 || repairsLab || slices.Contains(edited, w.shown) {
		return w
	}
	w = w.show(edited[len(edited)-1])
	w.keepsPlace = !w.shown.SharesCode() && w.shown != at.Current() && !at.WouldSkipWork(w.shown)
	return w
}

// afterProjectSave handles a save of the code that stages share.
func (w worklist) afterProjectSave(at *learner.Position, stages []*course.Exercise) worklist {
	w.stage = w.savedStage(at, stages)
	if w.isQueued(w.stage) { // the code that was being tested counts too, even if a key started that run
		w.unmatchedSaves = max(w.unmatchedSaves, 1)
	}
	w.unmatchedSaves++
	w = w.withoutStagesAfter(w.stage).enqueue(w.stage)

	for _, earlier := range stages[:max(0, slices.Index(stages, w.stage))] {
		if at.IsOpen(earlier) && at.Exercises[earlier.ID].Failed != "" { // the save may have repaired it
			w = w.enqueue(earlier)
		}
	}
	return w
}

// savedStage returns the stage to test after a save of a project's stages. That is the one being worked on or, if it has passed,
// the next that hasn't, or else the last. An experiment is tested again, because its lesson is to break code that passes.
func (w worklist) savedStage(at *learner.Position, stages []*course.Exercise) *course.Exercise {
	from := cmp.Or(w.stage, stages[0])
	if at.LastTested != w.shown && slices.Contains(stages, at.LastTested) { // another command has chosen it, such as catchup
		from = at.LastTested
	}
	if at.IsOpen(from) || from.IsExperiment() {
		return from
	}
	return cmp.Or(at.StageAfter(from), stages[len(stages)-1])
}

// An outcome is how a run ended.
type outcome int

const (
	testsPassed outcome = iota
	testsFailed
	testsNotRun // the code doesn't build, or the run has no verdict
)

// afterRun handles the end of a run of e, which began at the position at. If a stage has passed, recheck lists the earlier
// stages, and the later ones that count as passed, unless they have passed with the same code.
func (w worklist) afterRun(at *learner.Position, e *course.Exercise, o outcome, recheck []*course.Exercise) worklist {
	w.queue = slices.DeleteFunc(slices.Clone(w.queue), func(other *course.Exercise) bool { return other == e })
	isRecheck := e.SharesCode() && e != w.stage // it asks for no others, so the runs end even if no pass can be recorded
	if o == testsPassed && !isRecheck {
		for _, other := range recheck {
			w = w.enqueue(other)
		}
	} else if o != testsPassed && e == w.shown {
		w.keepsPlace = false
	}

	switch {
	case !e.SharesCode(), o == testsPassed && isRecheck:
		return w
	case o == testsPassed:
		return w.afterStagePass(at)
	}
	return w.afterStageFailure(at, e, o)
}

// afterStageFailure handles a run of the stage e that didn't pass. The learner now works on that stage.
func (w worklist) afterStageFailure(at *learner.Position, e *course.Exercise, o outcome) worklist {
	if o == testsFailed {
		w.unmatchedSaves = 0
	} else {
		w.queue = slices.DeleteFunc(w.queue, (*course.Exercise).SharesCode) // no other stage would run either
		if !e.IsExperiment() {
			w.unmatchedSaves = max(w.unmatchedSaves-1, 0)
		}
	}

	w = w.withoutStagesAfter(e)
	w.stage = e
	if w.shown.IsStage() && !at.IsOpen(w.shown) { // a stage isn't finished while it breaks another
		w.shown = e
		w.keepsPlace = false
	}
	return w
}

// afterStagePass handles a pass of w.stage. It continues with the next stage if the learner may already have saved code for it.
func (w worklist) afterStagePass(at *learner.Position) worklist {
	neededNoSave := w.stage.IsExperiment() && !at.IsUnfinished(w.stage)
	if !neededNoSave {
		w.unmatchedSaves--
	}
	following := at.StageAfter(w.stage)
	if w.unmatchedSaves <= 0 || following == nil {
		w.unmatchedSaves = 0
		return w
	}
	if w.shown == w.stage {
		w.shown = following
	}
	w.stage = following
	return w.enqueue(following)
}

func (w worklist) isQueued(e *course.Exercise) bool { return slices.Contains(w.queue, e) }

func (w worklist) enqueue(e *course.Exercise) worklist {
	if !w.isQueued(e) {
		w.queue = append(slices.Clone(w.queue), e)
	}
	return w
}

// withoutStagesAfter gives up the runs of the stages that build on e. Its next pass rechecks them.
func (w worklist) withoutStagesAfter(e *course.Exercise) worklist {
	_, later := e.Stages()
	w.queue = slices.DeleteFunc(slices.Clone(w.queue), func(s *course.Exercise) bool { return s.SharesCode() && slices.Contains(later, s) })
	return w
}
