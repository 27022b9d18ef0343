package learner

import (
	"slices"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
)

// UncheckedStages returns the stages before e, except for those whose code is known to pass.
func (tr *Tracker) UncheckedStages(e *course.Exercise) []*course.Exercise {
	if e.Separate && CaughtUp(e) {
		return nil
	}
	earlier, _ := e.Stages()
	return slices.DeleteFunc(earlier, tr.StillPasses)
}

// StagesToRecheck is like UncheckedStages, but adds the later stages that count as passed, which the code for e may have broken.
func (tr *Tracker) StagesToRecheck(at *Position, e *course.Exercise) []*course.Exercise {
	_, later := e.Stages()
	return append(tr.UncheckedStages(e), slices.DeleteFunc(later, func(s *course.Exercise) bool {
		return !e.SharesCode() || !s.SharesCode() || at.IsOpen(s) || tr.StillPasses(s)
	})...)
}

// WholesToRecheck returns the exercises that have passed with the reference solution for part, if the pass of part itself is saved.
func (tr *Tracker) WholesToRecheck(part *course.Exercise) (wholes []*course.Exercise) {
	p, _ := tr.Store.Load() // without progress, nothing has passed
	for _, e := range tr.course.Exercises() {
		if tr.replacesStandIn(part, p.Exercises[e.ID]) && tr.HasPassed(e) {
			wholes = append(wholes, e)
		}
	}
	return wholes
}

// replacesStandIn reports whether part has a saved pass, although the pass in whole used the reference solution for it.
func (tr *Tracker) replacesStandIn(part *course.Exercise, whole progress.Record) bool {
	return slices.Contains(whole.StandIns, part.ID) && tr.Saved().HasPassed(part)
}
