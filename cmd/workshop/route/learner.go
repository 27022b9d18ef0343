package route

import (
	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/internal/verdict"
)

// A Learner is the part of a learner's progress that determines the route. It names exercises by their IDs.
// The zero Learner is a newcomer without an agenda.
type Learner struct {
	Agenda     []string
	AgendaName string
	Minutes    map[string]int  // that the agenda gives to its exercises
	Tested     string          // the exercise that the learner last chose to test
	Place      string          // like Tested, but only among the exercises of the agenda
	Passes     map[string]Pass // the exercises that have passed, even if they have changed since
	Unfinished map[string]bool // the exercises whose code is neither the stub nor known to pass
}

// A Pass records that an exercise has passed.
type Pass struct {
	Recent  bool // it first passed after release v0.7.0; see Exercise.WaivedBy
	Edition int  // of the course, when it first passed
	RanLab  bool // the lab that follows it has run since
}

// ReadLearner returns the learner that the workshop command has recorded. It goes by the latest verdicts, and doesn't read
// the learner's code. The function decode reads the named JSON file of the .workshop directory into v.
// A missing or damaged file counts as empty, and is left to the workshop command to repair.
func ReadLearner(decode func(name string, v any) error) Learner {
	var saved struct {
		Tested, Place string
		Agenda        struct {
			Name      string
			Exercises []string
			Minutes   map[string]int
		}
		Exercises map[string]struct {
			Passed         string
			Early          *struct{} // a pass that awaits its check for data races
			Failing        []string
			Recent, RanLab bool
			Edition        int
		}
	}
	_ = decode("progress.json", &saved)
	l := Learner{
		Agenda: saved.Agenda.Exercises, AgendaName: saved.Agenda.Name, Minutes: saved.Agenda.Minutes,
		Tested: saved.Tested, Place: saved.Place,
		Passes: map[string]Pass{}, Unfinished: map[string]bool{},
	}
	for id, record := range saved.Exercises {
		if record.Passed != "" {
			l.Passes[id] = Pass{Recent: record.Recent, Edition: record.Edition, RanLab: record.RanLab}
		} else if record.Early != nil {
			l.Passes[id] = Pass{Recent: true, Edition: course.Edition, RanLab: record.RanLab}
		}
		var latest struct{ Passed, Untouched bool }
		if decode(verdict.File(id), &latest) == nil {
			l.Unfinished[id] = !latest.Passed && !latest.Untouched
		} else {
			l.Unfinished[id] = len(record.Failing) > 0
		}
	}
	return l
}

func (l Learner) hasWorkedOn(e *Exercise) bool {
	_, passed := l.Passes[e.ID]
	return passed || l.Tested == e.ID
}

// isOpen reports whether e is yet to pass, or to pass again.
func (l Learner) isOpen(e *Exercise) bool {
	_, passed := l.Passes[e.ID]
	return !passed || l.Unfinished[e.ID]
}

// hasBegun reports whether the learner has written code for e, or has passed it.
func (l Learner) hasBegun(e *Exercise) bool { return !l.isOpen(e) || l.Unfinished[e.ID] }
