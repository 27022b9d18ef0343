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
	queue []*course.Exercise // the exercises that are owed a verdict on their current code, each once

	// visiting is set if only a save has led to shown, out of order. That exercise becomes the learner's place if it fails,
	// but not if it passes at once, as a pasted answer does. For an exception, see WouldSkipWork.
	visiting bool

	// The stages of a project share their code, so a save doesn't tell which stage it is for.
	stage *course.Exercise // the one that was being worked on, or nil
	saves int              // the saves of that code since its latest verdict; each may have been for one stage further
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
	case w.owes(w.shown):
		return w.shown
	case w.owes(w.stage): // before the other stages, which are not tested if the code doesn't build
		return w.stage
	case len(w.queue) > 0:
		return w.queue[0]
	}
	return nil
}

// show makes e the next exercise to test, and gives it the screen.
func (w worklist) show(e *course.Exercise) worklist {
	if w.shown, w.visiting = e, false; e.SharesCode() {
		w.stage = e
	}
	return w.owe(e)
}

// saved handles a save that has changed the fingerprints of some exercises, which are in the order of the course.
func (w worklist) saved(at *learner.Position, changed []*course.Exercise) worklist {
	var edited, stages []*course.Exercise
	for _, e := range changed {
		if e.SharesCode() {
			stages = append(stages, e)
			continue
		}
		if at.States[e] != learner.Untouched || e == w.shown { // otherwise update or reset has written its stub
			if w = w.owe(e); e.HasCode() {
				edited = append(edited, e)
			}
		}
	}
	if len(stages) > 0 && (at.States[stages[0]] != learner.Untouched || w.shown.SharesCode()) {
		w.stage = w.savedStage(at, stages)
		if w.owes(w.stage) { // the code that was being tested counts too, even if a key started that run
			w.saves = max(w.saves, 1)
		}
		w.saves++
		w = w.withoutStagesAfter(w.stage).owe(w.stage)
		edited = append(edited, w.stage)
		for _, e := range stages[:max(0, slices.Index(stages, w.stage))] {
			if at.IsOpen(e) && at.Exercises[e.ID].Failed != "" { // the save may have repaired it
				w = w.owe(e)
			}
		}
	}
	// A lab has no code of its own, so it is repaired by editing exercises that have passed.
	repairsLab := !w.shown.HasCode() && slices.Contains(changed, w.shown) &&
		!slices.ContainsFunc(edited, func(e *course.Exercise) bool { return at.Exercises[e.ID].Passed == "" })
	if len(edited) == 0 || repairsLab || slices.Contains(edited, w.shown) {
		return w
	}
	w = w.show(edited[len(edited)-1])
	w.visiting = !w.shown.SharesCode() && w.shown != at.Current() && !at.WouldSkipWork(w.shown)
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

// judged handles the end of a run of e, which began at the position at. If a stage has passed, recheck lists the earlier
// stages, and the later ones that count as passed, unless they have passed with the same code.
func (w worklist) judged(at *learner.Position, e *course.Exercise, o outcome, recheck []*course.Exercise) worklist {
	w.queue = slices.DeleteFunc(slices.Clone(w.queue), func(other *course.Exercise) bool { return other == e })
	isRecheck := e.SharesCode() && e != w.stage // it asks for no others, so the runs end even if no pass can be recorded
	if o == testsPassed && !isRecheck {
		for _, other := range recheck {
			w = w.owe(other)
		}
	} else if o != testsPassed && e == w.shown {
		w.visiting = false
	}
	switch {
	case !e.SharesCode():
		return w
	case o == testsPassed && isRecheck:
		return w
	case o == testsPassed:
		return w.stagePassed(at)
	case o == testsFailed:
		w.saves = 0
	default:
		if w.queue = slices.DeleteFunc(w.queue, (*course.Exercise).SharesCode); !e.IsExperiment() {
			w.saves = max(w.saves-1, 0)
		}
	}
	w = w.withoutStagesAfter(e)
	w.stage = e
	if w.shown.IsStage() && !at.IsOpen(w.shown) { // a stage isn't finished while it breaks another
		w.shown, w.visiting = e, false
	}
	return w
}

// stagePassed handles a pass of w.stage. It continues with the next stage if the learner may already have saved code for it.
func (w worklist) stagePassed(at *learner.Position) worklist {
	neededNoSave := w.stage.IsExperiment() && !at.IsUnfinished(w.stage)
	if !neededNoSave {
		w.saves--
	}
	following := at.StageAfter(w.stage)
	if w.saves <= 0 || following == nil {
		w.saves = 0
		return w
	}
	if w.shown == w.stage {
		w.shown = following
	}
	w.stage = following
	return w.owe(following)
}

func (w worklist) owes(e *course.Exercise) bool { return slices.Contains(w.queue, e) }

func (w worklist) owe(e *course.Exercise) worklist {
	if !w.owes(e) {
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
