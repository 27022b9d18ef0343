package main

import (
	"errors"
	"fmt"
	"slices"

	"github.com/protocluster/workshop/cmd/workshop/internal/agenda"
	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
	"github.com/protocluster/workshop/cmd/workshop/route"
)

// position is where the learner stands in the course at one moment. It decides what to do next.
type position struct {
	progress.Progress

	states states
	way    *route.Route
	all    []*course.Exercise // the whole course
	route  []*course.Exercise // the exercises of the agenda, or the whole course; never empty
	tested *course.Exercise   // the exercise that the learner last chose to test, or nil
}

// newPosition returns a position whose states are yet to be set.
func newPosition(c *course.Course, p progress.Progress) *position {
	l := route.Learner{Agenda: p.Agenda.IDs, Tested: p.Tested, Passes: map[string]route.Pass{}}
	for id, r := range p.Exercises {
		if r.Passed != "" {
			l.Passes[id] = route.Pass{Recent: !r.PassedInEarlierCourse(), RanLab: r.RanLab}
		}
	}
	way := route.New(c, l)
	tested, _ := c.Exercise(p.Tested) // nil before the first test
	return &position{Progress: p, way: way, all: c.Exercises(), route: way.Exercises(), tested: tested}
}

func (tr *tracker) position() (*position, error) {
	p, err := tr.progress()
	if err != nil {
		return nil, err
	}
	at := newPosition(tr.course, p)
	if len(at.route) == 0 {
		return nil, errors.New("the course has no exercises yet")
	}
	at.states, err = tr.states(p)
	return at, err
}

// moveTo notes that the learner is working on e. A failure to save is only a warning.
func (tr *tracker) moveTo(e *course.Exercise) {
	if err := tr.store.Change(func(p *progress.Progress) { p.Tested = e.ID }); err != nil {
		fmt.Fprintln(tr.stderr, err)
	}
}

// follow makes the learner follow a.
func (tr *tracker) follow(a agenda.Agenda) error {
	return tr.store.Change(func(p *progress.Progress) {
		p.Agenda = a
		if !a.IsZero() && !slices.Contains(a.IDs, p.Tested) {
			p.Tested = ""
		}
	})
}

// current returns the exercise that the learner should work on.
func (tr *tracker) current() (*course.Exercise, error) {
	at, err := tr.position()
	if err != nil {
		return nil, err
	}
	return at.current(), nil
}

// currentIn is like current, but stays within c.
func (tr *tracker) currentIn(c *course.Chapter) (*course.Exercise, error) {
	at, err := tr.position()
	if err != nil {
		return nil, err
	}
	if e := at.current(); e.Chapter() == c {
		return e, nil
	}
	exercises, err := at.routeIn(c)
	if err != nil {
		return nil, err
	}
	return at.firstOpen(exercises, 0), nil
}

// current returns the exercise that was tested last, until it passes, and then the next open one.
func (at *position) current() *course.Exercise {
	if at.tested != nil && at.open(at.tested) {
		return at.tested
	}
	return at.firstOpen(at.route, at.origin())
}

// page returns what the learner should read now: the lab that is due, the introduction to an exercise that they have not begun,
// or the current lesson.
func (at *position) page() string {
	if at.awaitsLab(at.tested) {
		return at.tested.Lab.Page
	}
	e := at.current()
	if introductions, _ := at.way.Approach(e); len(introductions) > 0 && at.states[e] == untouched && e != at.tested {
		return introductions[0].Page
	}
	return e.Page()
}

func (at *position) open(e *course.Exercise) bool { return at.states[e] != passed }

// origin returns the index in the route from which the learner continues.
func (at *position) origin() int {
	if i := slices.Index(at.route, at.tested); i >= 0 {
		if at.tested.IsStage() { // it may have broken an earlier stage
			return at.chapterStart(at.tested)
		}
		return i
	}
	latest := at.route[0]
	for _, e := range at.route {
		if r := at.Exercises[e.ID]; r.Runs > 0 && r.Last.After(at.Exercises[latest.ID].Last) {
			latest = e
		}
	}
	if !at.Agenda.IsZero() { // return to the class after an exercise that it skips
		return slices.Index(at.route, latest)
	}
	for _, e := range at.route { // without a record of the last test, go by the files
		if at.states[e] != untouched {
			latest = e
		}
	}
	return at.chapterStart(latest)
}

func (at *position) chapterStart(of *course.Exercise) int {
	return slices.IndexFunc(at.route, func(e *course.Exercise) bool { return e.Chapter() == of.Chapter() })
}

// firstOpen returns the first of exercises that has not passed, searching from an index and wrapping
// around. Skipped exercises come last. If all have passed, firstOpen returns the last exercise.
func (at *position) firstOpen(exercises []*course.Exercise, from int) *course.Exercise {
	order := slices.Concat(exercises[from:], exercises[:from])
	for _, e := range order {
		if at.open(e) && !at.skipped(e, exercises) {
			return at.firstNeed(e, exercises)
		}
	}
	if i := slices.IndexFunc(order, at.open); i >= 0 {
		return order[i]
	}
	return exercises[len(exercises)-1]
}

// firstNeed returns e, unless e is the lab that ends a track and runs the code of one of exercises that is still open.
// Then it returns that exercise.
func (at *position) firstNeed(e *course.Exercise, exercises []*course.Exercise) *course.Exercise {
	if e.InTrack() && !e.HasCode() && at.Agenda.IsZero() {
		for _, need := range exercises {
			if at.open(need) && slices.Contains(e.Needs, need.ID) {
				return need
			}
		}
	}
	return e
}

// extra reports whether the whole course is complete without e.
func (at *position) extra(e *course.Exercise) bool { return !at.way.Requires(e) }

// leadsTo reports whether e is on the learner's agenda or, without one, is required or in a track that the learner follows.
func (at *position) leadsTo(e *course.Exercise) bool { return at.way.LeadsTo(at.way.At(e.Page())) }

// optional reports whether the learner may leave e out. An agenda requires all of its exercises.
func (at *position) optional(e *course.Exercise) bool {
	return at.extra(e) && (at.Agenda.IsZero() || !slices.Contains(at.route, e))
}

// skipped reports whether the learner has moved past e, by starting one of the later exercises. Only an optional exercise or an
// untouched introduction can be skipped. An optional exercise also counts as skipped until it is started, unless
// the learner follows its track.
func (at *position) skipped(e *course.Exercise, exercises []*course.Exercise) bool {
	if e.InTrack() && at.leadsTo(e) {
		return false
	}
	later, isUntouched := exercises[slices.Index(exercises, e)+1:], at.states[e] == untouched
	if at.optional(e) && isUntouched {
		return true
	}
	return (at.optional(e) || e.IsIntroduction() && isUntouched) &&
		slices.ContainsFunc(later, func(e *course.Exercise) bool { return at.states[e] != untouched })
}

// finishedCourse reports whether every required exercise has passed.
func (at *position) finishedCourse() bool {
	return !slices.ContainsFunc(at.all, func(e *course.Exercise) bool { return at.open(e) && !at.extra(e) })
}

// finishedAgenda reports whether the learner follows an agenda and has passed all of its exercises.
func (at *position) finishedAgenda() bool {
	return !at.Agenda.IsZero() && !slices.ContainsFunc(at.route, at.open)
}

// routeIn returns the part of the route that is in c, or all of c if the route leaves c out.
func (at *position) routeIn(c *course.Chapter) ([]*course.Exercise, error) {
	if exercises := inChapter(c, at.route); len(exercises) > 0 {
		return exercises, nil
	}
	if exercises := inChapter(c, at.all); len(exercises) > 0 {
		return exercises, nil
	}
	return nil, &usageError{c.Heading() + " has no exercises yet"}
}

func inChapter(c *course.Chapter, exercises []*course.Exercise) []*course.Exercise {
	return slices.DeleteFunc(slices.Clone(exercises), func(e *course.Exercise) bool { return e.Chapter() != c })
}
