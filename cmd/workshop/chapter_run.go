package main

import (
	"slices"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
)

// chapterRun holds the results of a chapter's exercises so far.
type chapterRun struct {
	at        *position          // before the run
	exercises []*course.Exercise // all of the chapter's
	route     []*course.Exercise // those that are on the learner's route

	failures []*suite.Result    // in the order of the chapter
	solved   []*course.Exercise // those that have only just passed
	unsolved []*course.Exercise // required exercises that fail, and those of a track that are not started
	unraced  string             // why an exercise was not checked for data races, or ""
}

// requires reports whether the learner's route is incomplete without e.
func (run *chapterRun) requires(e *course.Exercise) bool {
	isDetour := run.at.optional(e) && !run.at.leadsTo(e)
	return slices.Contains(run.route, e) && !isDetour && !run.at.way.Skipped(e, run.exercises)
}

// omits reports whether the whole course requires e, but the learner's agenda leaves it out.
func (run *chapterRun) omits(e *course.Exercise) bool {
	return !run.at.extra(e) && !slices.Contains(run.route, e)
}

// isNarrowed reports whether the learner's agenda leaves out part of the chapter.
func (run *chapterRun) isNarrowed() bool { return len(run.route) < len(run.exercises) }

// label returns the end of e's line, which says why it is not required.
func (run *chapterRun) label(e *course.Exercise) string {
	switch {
	case run.requires(e):
		return ""
	case run.omits(e):
		return " (not on your agenda)"
	}
	return " (optional)"
}

func (run *chapterRun) isStarted(e *course.Exercise) bool { return run.at.states[e] != untouched }

// attention ranks the signs that the learner is working on an exercise.
type attention int

const (
	notStarted attention = iota
	setAside             // started, but neither of the following
	testedLast
	editedSinceTest
)

func (run *chapterRun) attentionTo(e *course.Exercise) attention {
	switch {
	case !run.isStarted(e):
		return notStarted
	case e.HasCode() && run.at.unfinished(e) && run.at.files[e] != run.at.Exercises[e.ID].Failed:
		return editedSinceTest
	case e == run.at.tested:
		return testedLast
	}
	return setAside
}

// toExplain returns the failure that the learner is most likely working on, or nil if the chapter passes.
// Once the agenda is finished, it no longer excuses an exercise that the learner has started.
func (run *chapterRun) toExplain(agendaFinished bool) *suite.Result {
	var required, optional *suite.Result
	for _, r := range run.failures {
		e := r.Exercise
		continuesCourse := agendaFinished && run.omits(e) && run.isStarted(e)
		switch {
		case run.requires(e) || continuesCourse:
			required = run.likelier(required, r)
		case run.attentionTo(e) > setAside:
			optional = run.likelier(optional, r)
		}
	}

	if required != nil && optional != nil && !run.isStarted(required.Exercise) {
		return optional
	}
	return required
}

// likelier returns the failure that has more of the learner's attention. The earlier one wins a tie, and may be nil.
func (run *chapterRun) likelier(earlier, later *suite.Result) *suite.Result {
	if earlier == nil || run.attentionTo(later.Exercise) > run.attentionTo(earlier.Exercise) {
		return later
	}
	return earlier
}

// hasFailed reports whether a required exercise has failed so far.
func (run *chapterRun) hasFailed() bool {
	return slices.ContainsFunc(run.failures, func(r *suite.Result) bool { return run.requires(r.Exercise) })
}
