package learner

import (
	"errors"
	"fmt"
	"slices"

	"github.com/protocluster/workshop/cmd/workshop/internal/agenda"
	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
	"github.com/protocluster/workshop/cmd/workshop/route"
)

// A Position is where the learner stands in the course at one moment. Package route decides what comes next, as it does for the
// book.
type Position struct {
	progress.Progress

	Files      Snapshot           // the fingerprints from which States was derived
	States     States             // of every exercise
	Way        *route.Route       // the pages and labs that the learner goes through
	All        []*course.Exercise // the whole course
	Planned    []*course.Exercise // the exercises of the agenda, or the whole course; never empty
	LastTested *course.Exercise   // the exercise that the learner last chose to test, or nil
}

// NewPosition returns the position of a learner whose exercises have the states s. It reads no files, and leaves Files nil.
func NewPosition(c *course.Course, p progress.Progress, s States) *Position {
	l := route.Learner{
		Agenda: p.Agenda.IDs, AgendaName: p.Agenda.Name, Minutes: p.Agenda.Minutes, Tested: p.Tested, Place: p.Place,
		Passes: map[string]route.Pass{}, Unfinished: map[string]bool{},
	}
	at := &Position{Progress: p, States: s, All: c.Exercises()}
	for _, e := range at.All {
		r := p.Exercises[e.ID]
		if r.Passed != "" {
			l.Passes[e.ID] = route.Pass{Recent: !r.PassedInEarlierCourse(), Edition: r.Edition, RanLab: r.RanLab}
		}
		l.Unfinished[e.ID] = at.IsUnfinished(e)
	}
	at.Way = route.New(c, l)
	at.Planned = at.Way.Exercises()
	at.LastTested, _ = c.Exercise(p.Tested) // nil before the first test
	return at
}

// Position returns where the learner stands now. It reads the files of every exercise.
func (tr *Tracker) Position() (*Position, error) {
	p, err := tr.Progress()
	if err != nil {
		return nil, err
	}
	files, err := TakeSnapshot(tr.course.Exercises())
	if err != nil {
		return nil, err
	}
	s, err := tr.states(p, files)
	if err != nil {
		return nil, err
	}
	at := NewPosition(tr.course, p, s)
	at.Files = files
	if len(at.Planned) == 0 {
		return nil, errors.New("the course has no exercises yet")
	}
	return at, nil
}

// MoveTo notes that the learner is working on e. A failure to save is only a warning.
func (tr *Tracker) MoveTo(e *course.Exercise) {
	if err := tr.Store.Change(func(p *progress.Progress) { p.MoveTo(e.ID) }); err != nil {
		fmt.Fprintln(tr.stderr, err)
	}
}

// Choose is like [Tracker.Follow], but leaves out the exercises that [Position.WithoutWaived] does.
func (tr *Tracker) Choose(a agenda.Agenda) error {
	p, err := tr.Progress()
	if err != nil {
		return err
	}
	a.IDs = NewPosition(tr.course, p, nil).WithoutWaived(a.IDs)
	return tr.Follow(a)
}

// Follow makes the learner follow all of a, as a class does.
func (tr *Tracker) Follow(a agenda.Agenda) error {
	return tr.Store.Change(func(p *progress.Progress) {
		if a.Name == p.Agenda.Name {
			p.EditAgenda(a)
		}
		p.Agenda, p.Chose = a, true
		if !a.IsZero() && !slices.Contains(a.IDs, p.Tested) {
			p.Tested = ""
		}
	})
}

// KeepCourse notes that the learner has chosen the course that they are on.
func (tr *Tracker) KeepCourse() error {
	return tr.Store.Change(func(p *progress.Progress) { p.Chose = true })
}

// WelcomeNewcomer puts a newcomer at the beginning of the default agenda. A newcomer is a learner who hasn't chosen a course,
// and hasn't edited or passed an exercise. Running a lab or the tests of a stub doesn't change that.
func (tr *Tracker) WelcomeNewcomer() error {
	at, err := tr.Position()
	if err != nil {
		return err
	}
	hasBegun := slices.ContainsFunc(at.All, func(e *course.Exercise) bool {
		return at.States[e] != Untouched || at.Exercises[e.ID].Revision > 0
	})
	day := agenda.Default(tr.course)
	if hasBegun || at.Chose || !at.Agenda.IsZero() || day.IsZero() {
		return nil
	}
	return tr.Store.Change(func(p *progress.Progress) { p.Agenda, p.Tested, p.Place = day, "", "" })
}

// Current returns the exercise that the learner should work on.
func (tr *Tracker) Current() (*course.Exercise, error) {
	at, err := tr.Position()
	if err != nil {
		return nil, err
	}
	return at.Current(), nil
}

// CurrentIn is like [Tracker.Current], but stays within c.
func (tr *Tracker) CurrentIn(c *course.Chapter) (*course.Exercise, error) {
	at, err := tr.Position()
	if err != nil {
		return nil, err
	}
	if e := at.Current(); e.Chapter() == c {
		return e, nil
	}
	exercises, err := at.PlannedIn(c)
	if err != nil {
		return nil, err
	}
	return at.Way.FirstOpen(exercises, 0), nil
}

// Current returns the exercise that the learner should work on.
func (at *Position) Current() *course.Exercise { return at.Way.Current() }

// Page returns what the learner should read now.
func (at *Position) Page() string {
	if s := at.Way.Resume(); s != nil {
		return s.Page
	}
	return at.Current().Page()
}

// IsOpen reports whether the current code of e has yet to pass.
func (at *Position) IsOpen(e *course.Exercise) bool { return at.States[e] != Passed }

// IsUnfinished reports whether the learner has written code for e that has not passed.
func (at *Position) IsUnfinished(e *course.Exercise) bool {
	return at.States[e] == Started || at.States[e] == Changed
}

// StageAfter returns the first open stage after e that shares its code, or nil.
func (at *Position) StageAfter(e *course.Exercise) *course.Exercise {
	_, later := e.Stages()
	if i := slices.IndexFunc(later, func(s *course.Exercise) bool { return s.SharesCode() && at.IsOpen(s) }); i >= 0 {
		return later[i]
	}
	return nil
}

// IsExtra reports whether the whole course is complete without e.
func (at *Position) IsExtra(e *course.Exercise) bool { return !at.Way.Requires(e) }

// LeadsTo reports whether e is on the learner's agenda or, without one, is required or in a track that the learner follows.
func (at *Position) LeadsTo(e *course.Exercise) bool { return at.Way.LeadsTo(at.Way.At(e.Page())) }

// IsOptional reports whether the learner's route is complete without e.
func (at *Position) IsOptional(e *course.Exercise) bool { return at.Way.Optional(e) }

// WithoutWaived returns the IDs of an agenda without the exercises that are new to the learner's agenda, and that were appended to it
// after the learner had reached its end. So a finished day stays finished.
func (at *Position) WithoutWaived(ids []string) []string {
	kept := slices.Clone(ids)
	for _, e := range at.All {
		isWaived := at.Way.Waives(e) && slices.Contains(ids, e.WaivedBy)
		if slices.Contains(ids, e.Extends) {
			last := at.Exercises[e.Extends]
			isWaived = !slices.Contains(kept, e.Extends) || last.Passed != "" && last.Edition < e.ExtendsSince
		}
		if isWaived && !slices.Contains(at.Agenda.IDs, e.ID) {
			kept = slices.DeleteFunc(kept, func(id string) bool { return id == e.ID })
		}
	}
	return kept
}

// FinishedCourse reports whether every required exercise has passed.
func (at *Position) FinishedCourse() bool {
	return !slices.ContainsFunc(at.All, func(e *course.Exercise) bool { return at.IsOpen(e) && !at.IsExtra(e) })
}

// FinishedAgenda reports whether the learner follows an agenda and has passed all of its exercises.
func (at *Position) FinishedAgenda() bool { return at.Way.Ending() != nil }

// ErrNoExercises means that the learner has named a chapter that has no exercises.
var ErrNoExercises = errors.New("no exercises yet")

// PlannedIn returns the part of the route that is in c, or all of c if the route leaves c out.
// If c is empty, the error wraps [ErrNoExercises].
func (at *Position) PlannedIn(c *course.Chapter) ([]*course.Exercise, error) {
	if exercises := c.Filter(at.Planned); len(exercises) > 0 {
		return exercises, nil
	}
	if exercises := c.Filter(at.All); len(exercises) > 0 {
		return exercises, nil
	}
	return nil, fmt.Errorf("%s has %w", c.Heading(), ErrNoExercises)
}

// LacksOwnLab reports whether e's tests pass, but the learner has yet to run the lab that its own lesson ends in.
func (at *Position) LacksOwnLab(e *course.Exercise) bool {
	return at.Way.AwaitsLab(e) && e.Lab != nil && !e.LeadsToLab()
}

// DueLabStep returns the exercise whose lab is the learner's next step and counts as one, or nil.
func (at *Position) DueLabStep() *course.Exercise {
	if e := at.Way.DueLab(); e != nil && at.Way.HasLabStep(e) {
		return e
	}
	return nil
}

// OpensSection returns the section that e is the first of in exercises, or nil. An agenda has no tracks.
func (at *Position) OpensSection(e *course.Exercise, exercises []*course.Exercise) *course.Section {
	if e.InTrack() && !at.IsOptional(e) {
		return nil
	}
	if i := slices.Index(exercises, e); i < 0 || i > 0 && exercises[i-1].Section() == e.Section() {
		return nil
	}
	return e.Section()
}

// NextRequired returns the exercise to continue with if the learner skips e. It returns nil if
// e is not optional or no required exercise is open in its chapter or a later one.
func (at *Position) NextRequired(e *course.Exercise) *course.Exercise {
	if !at.IsOptional(e) || !slices.Contains(at.Planned, e) {
		return nil
	}
	for _, further := range slices.Concat(e.Chapter().Filter(at.Planned), at.Planned[slices.Index(at.Planned, e)+1:]) {
		if !at.IsExtra(further) && at.IsOpen(further) {
			return further
		}
	}
	return nil
}

// ReachesLab reports whether the learner's agenda, or else the whole course, includes the lab with the given command.
func (at *Position) ReachesLab(command string) bool {
	stops := at.Way.All()
	if !at.Agenda.IsZero() { // an agenda may omit the lab after one of its exercises
		stops = at.Way.Stops()
	}
	return slices.ContainsFunc(stops, func(s *route.Stop) bool {
		return s.Kind == route.Lab && at.Way.LabAfter(s.Exercise).Command == command
	})
}

// WouldSkipWork reports whether e has never passed, and returning from it to the current exercise would skip a required one that the
// learner has begun. With an agenda, those are leftovers, and the learner wants to return to the class.
func (at *Position) WouldSkipWork(e *course.Exercise) bool {
	from, to := slices.Index(at.All, e), slices.Index(at.All, at.Current())
	isBegun := func(other *course.Exercise) bool { return other.Level == course.Core && at.IsUnfinished(other) }
	return at.Agenda.IsZero() && at.Exercises[e.ID].Passed == "" && from < to && slices.ContainsFunc(at.All[from+1:to], isBegun)
}

// lookahead is the number of later exercises that watch compiles. It keeps ahead of the learner without keeping the machine busy.
const lookahead = 2

// Upcoming returns e and the next few exercises that the learner is likely to work on.
func (tr *Tracker) Upcoming(e *course.Exercise) []*course.Exercise {
	exercises := []*course.Exercise{e}
	at, err := tr.Position()
	if err != nil {
		return exercises
	}
	for _, later := range at.Planned[slices.Index(at.Planned, e)+1:] {
		if len(exercises) <= lookahead && at.IsOpen(later) && !at.IsOptional(later) {
			exercises = append(exercises, later)
		}
	}
	return exercises
}
