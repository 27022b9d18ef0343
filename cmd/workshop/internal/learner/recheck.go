package learner

import (
	"slices"
	"strings"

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

// RequestRecheck makes the next recheck include the exercises that have lost their pass because the tool edited file, or
// because file didn't compile before that. Otherwise only an exercise whose tests have changed is rechecked.
func (tr *Tracker) RequestRecheck(file string) {
	p, err := tr.Progress()
	if err != nil {
		return // the command itself reports unreadable files
	}
	for _, e := range tr.course.Exercises() {
		if !strings.HasPrefix(file, e.LearnerDir()+"/") {
			continue
		}
		record := p.Exercises[e.ID]
		if s, err := tr.state(e, p); err == nil && s == Changed || record.LostToABuild() {
			tr.Update(e, func(r *progress.Record) { r.Tests = "" })
		}
	}
}
