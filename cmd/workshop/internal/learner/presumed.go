package learner

import (
	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
)

// Presume makes tr treat the tested code of e as passed, until [Tracker.StopPresuming]. It saves nothing, so no other
// process sees that pass.
func (tr *Tracker) Presume(e *course.Exercise, tested Fingerprints) { tr.presumed[e] = tested }

// StopPresuming undoes [Tracker.Presume], if that was called for e.
func (tr *Tracker) StopPresuming(e *course.Exercise) { delete(tr.presumed, e) }

// IsPresumed reports whether tr presumes that e has passed.
func (tr *Tracker) IsPresumed(e *course.Exercise) bool {
	_, ok := tr.presumed[e]
	return ok
}

// Saved returns a view of the same progress without the presumed passes. It can't presume any either.
func (tr *Tracker) Saved() *Tracker {
	saved := *tr
	saved.presumed = nil
	return &saved
}

// addPresumed adds the presumed passes to p, which must not be saved afterward.
func (tr *Tracker) addPresumed(p progress.Progress) {
	for e, tested := range tr.presumed {
		record := p.Exercises[e.ID]
		RecordPass(&record, e, tested.Code, false)
		record.Tests = tested.Tests
		p.Exercises[e.ID] = record
	}
}
