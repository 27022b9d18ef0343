package learner

import (
	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
)

// Presume saves an early pass of the tested code of e. Every tracker treats that code as passed, until [Tracker.StopPresuming].
func (tr *Tracker) Presume(e *course.Exercise, tested Fingerprints) {
	tr.Update(e, func(r *progress.Record) { r.Early = progress.EarlyPass{Code: tested.Code, Tests: tested.Tests} })
}

// StopPresuming undoes [Tracker.Presume], if that was called for e.
func (tr *Tracker) StopPresuming(e *course.Exercise) {
	if tr.IsPresumed(e) {
		tr.Update(e, func(r *progress.Record) { r.Early = progress.EarlyPass{} })
	}
}

// IsPresumed reports whether e has an early pass.
func (tr *Tracker) IsPresumed(e *course.Exercise) bool {
	p, _ := tr.Store.Load() // without progress, nothing has passed
	record := p.Exercises[e.ID]
	return record.HasEarlyPass()
}

// Saved returns a view of the same progress in which only the passes count that have been checked for data races.
func (tr *Tracker) Saved() *Tracker {
	saved := *tr
	saved.ignoresEarly = true
	return &saved
}

// addPresumed turns the early passes in p into passes. p must not be saved afterward.
func (tr *Tracker) addPresumed(p progress.Progress) {
	for _, e := range tr.course.Exercises() {
		record := p.Exercises[e.ID]
		if record.HasEarlyPass() && !tr.ignoresEarly {
			RecordPass(&record, e, record.Early.Code, false)
			record.Tests = record.Early.Tests
			p.Exercises[e.ID] = record
		}
	}
}
