package learner

import (
	"fmt"
	"slices"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
)

// Milestone returns the learner's next goal, and the minutes of exercises until then. The goal is the end of the current
// section, or else the main chapter if that lies ahead, or else the end of the chapter.
func (at *Position) Milestone() (goal string, minutes int) {
	ahead := at.Planned[slices.Index(at.Planned, at.Way.Ahead()):]
	chapter, section := ahead[0].Chapter(), ahead[0].Section()
	inMain := func(e *course.Exercise) bool { return e.Chapter().Main }
	var reached func(e *course.Exercise) bool
	switch main := slices.IndexFunc(ahead, inMain); {
	case section != nil && (!section.Track || at.Agenda.IsZero()):
		goal, reached = fmt.Sprintf("the end of %q", section.Title), func(e *course.Exercise) bool { return e.Section() != section }
	case main > 0:
		goal, reached = "chapter "+ahead[main].Chapter().ID, inMain
	default:
		goal, reached = fmt.Sprintf("the end of %q", chapter.Title), func(e *course.Exercise) bool { return e.Chapter() != chapter }
	}
	if end := slices.IndexFunc(ahead, reached); end >= 0 {
		ahead = ahead[:end]
	}
	for _, e := range ahead {
		if at.IsOpen(e) && at.LeadsTo(e) {
			minutes += at.Agenda.MinutesOf(e)
		}
	}
	return goal, minutes
}
