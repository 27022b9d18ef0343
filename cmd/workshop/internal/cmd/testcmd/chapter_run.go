package testcmd

import (
	"slices"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/learner"
	"github.com/protocluster/workshop/cmd/workshop/internal/report"
)

// chapterRun holds the results of a chapter's exercises so far.
type chapterRun struct {
	at        *learner.Position  // before the run
	exercises []*course.Exercise // all of the chapter's
	route     []*course.Exercise // those that are on the learner's route

	failures []*report.Verdict  // in the order of the chapter
	solved   []*course.Exercise // those that have only just passed
	unsolved []*course.Exercise // required exercises that fail, and those of a track that are not started
	unraced  string             // why an exercise was not checked for data races, or ""
}

// requires reports whether the learner's route is incomplete without e.
func (cr *chapterRun) requires(e *course.Exercise) bool {
	isDetour := cr.at.IsOptional(e) && !cr.at.LeadsTo(e)
	return slices.Contains(cr.route, e) && !isDetour && !cr.at.Way.Skipped(e, cr.exercises)
}

// omits reports whether the whole course requires e, but the learner's agenda leaves it out.
func (cr *chapterRun) omits(e *course.Exercise) bool {
	return !cr.at.IsExtra(e) && !slices.Contains(cr.route, e)
}

// leavesOut reports whether e has no line, because it is neither on the learner's agenda nor started.
func (cr *chapterRun) leavesOut(e *course.Exercise) bool {
	return !slices.Contains(cr.route, e) && !cr.isStarted(e)
}

// isNarrowed reports whether the learner's agenda leaves out part of the chapter.
func (cr *chapterRun) isNarrowed() bool { return len(cr.route) < len(cr.exercises) }

// label returns the end of e's line, which says why it is not required.
func (cr *chapterRun) label(e *course.Exercise) string {
	switch {
	case cr.requires(e):
		return ""
	case cr.omits(e):
		return " (not on your agenda)"
	}
	return " (optional)"
}

func (cr *chapterRun) isStarted(e *course.Exercise) bool { return cr.at.States[e] != learner.Untouched }

// attention ranks the signs that the learner is working on an exercise.
type attention int

const (
	notStarted attention = iota
	setAside             // started, but neither of the following
	testedLast
	editedSinceTest
)

func (cr *chapterRun) attentionTo(e *course.Exercise) attention {
	switch {
	case !cr.isStarted(e):
		return notStarted
	case e.HasCode() && cr.at.IsUnfinished(e) && cr.at.Files[e] != cr.at.Exercises[e.ID].Failed:
		return editedSinceTest
	case e == cr.at.LastTested:
		return testedLast
	}
	return setAside
}

// toExplain returns the failure that the learner is most likely working on, or nil if the chapter passes.
// Once the agenda is finished, it no longer excuses an exercise that the learner has started.
func (cr *chapterRun) toExplain(agendaFinished bool) *report.Verdict {
	var required, optional *report.Verdict
	for _, v := range cr.failures {
		e := v.Exercise
		continuesCourse := agendaFinished && cr.omits(e) && cr.isStarted(e)
		switch {
		case cr.requires(e) || continuesCourse:
			required = cr.likelier(required, v)
		case cr.attentionTo(e) > setAside:
			optional = cr.likelier(optional, v)
		}
	}

	if required != nil && optional != nil && !cr.isStarted(required.Exercise) {
		return optional
	}
	return required
}

// likelier returns the failure that has more of the learner's attention. The earlier one wins a tie, and may be nil.
func (cr *chapterRun) likelier(earlier, later *report.Verdict) *report.Verdict {
	if earlier == nil || cr.attentionTo(later.Exercise) > cr.attentionTo(earlier.Exercise) {
		return later
	}
	return earlier
}

// hasFailed reports whether a required exercise has failed so far.
func (cr *chapterRun) hasFailed() bool {
	return slices.ContainsFunc(cr.failures, func(v *report.Verdict) bool { return cr.requires(v.Exercise) })
}
