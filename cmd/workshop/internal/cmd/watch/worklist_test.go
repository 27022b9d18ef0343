package watch

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/agenda"
	"github.com/protocluster/workshop/cmd/workshop/internal/cli"
	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/learner"
	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/cmd/workshop/internal/tooltest"
	"github.com/protocluster/workshop/cmd/workshop/route"
	"github.com/protocluster/workshop/internal/soak"
	"github.com/protocluster/workshop/internal/verdict"
)

// A draft is the code of an exercise, or of the project. The zero draft is the stub.
type draft struct {
	version int
	passes  int // the number of stages that it passes; for an exercise, 1 if it is right
	broken  bool
	breaks  *course.Exercise // a stage that it fails all the same, or nil
}

// A session is a learner at watch in the real course, without files or tests. It drives a worklist as a [watcher] does.
type session struct {
	t        *testing.T
	course   *course.Course
	stages   []*course.Exercise // those that share their code
	work     worklist
	progress progress.Progress
	code     map[string]draft           // by directory
	verdicts map[string]verdict.Verdict // by file
	judged   map[*course.Exercise]draft // the code of the latest verdict
	saves    int
	history  []string

	latest   *course.Exercise // what the latest save was for; nil after a key or a restart
	intended *course.Exercise // the stage that the latest save of the project was for, or nil
}

func newSession(t *testing.T, c *course.Course, first *course.Exercise) *session {
	t.Helper()
	s := &session{
		t: t, course: c, progress: progress.Progress{Exercises: map[string]progress.Record{}},
		code: map[string]draft{}, verdicts: map[string]verdict.Verdict{}, judged: map[*course.Exercise]draft{},
		stages: slices.DeleteFunc(c.Exercises(), func(e *course.Exercise) bool { return !e.SharesCode() }),
	}
	s.watch(first)
	return s
}

// watch starts the watch command again.
func (s *session) watch(first *course.Exercise) {
	now := learner.Snapshot{}
	for _, e := range s.course.Exercises() {
		now[e] = s.fingerprint(e)
	}
	s.latest = nil
	s.update(newWorklist(s.position(), now, first), "watch %s", first.Name())
}

func (s *session) update(w worklist, format string, args ...any) {
	if s.work = w; !w.keepsPlace {
		s.progress.MoveTo(w.shown.ID)
	}
	s.history = append(s.history, fmt.Sprintf(format, args...))
}

func (s *session) draft(e *course.Exercise) draft { return s.code[e.LearnerDir()] }

func (s *session) fingerprint(e *course.Exercise) string { return fmt.Sprint(s.draft(e).version) }

func (s *session) isRight(e *course.Exercise) bool {
	return !s.draft(e).broken && s.draft(e).breaks != e && s.draft(e).passes > max(slices.Index(s.stages, e), 0)
}

func (s *session) state(e *course.Exercise) learner.State {
	if st, known := learner.RecordedState(e, s.progress.Exercises[e.ID], s.fingerprint(e)); known {
		return st
	}
	if s.draft(e).version == 0 {
		return learner.Untouched
	}
	return learner.Started
}

func (s *session) position() *learner.Position {
	all := learner.States{}
	for _, e := range s.course.Exercises() {
		all[e] = s.state(e)
	}
	return learner.NewPosition(s.course, s.progress, all)
}

// canRestart reports whether a new watch would start with the stage that the learner has saved for, if that has no verdict yet.
func (s *session) canRestart() bool {
	e := s.position().Current()
	resumesStage := e == s.intended && s.work.next() == e
	return e.HasCode() && (resumesStage || !slices.ContainsFunc(s.work.queue, (*course.Exercise).SharesCode))
}

// save saves code that is meant for the last of exercises, and the same for the others.
func (s *session) save(d draft, exercises ...*course.Exercise) {
	s.saves++
	d.version = s.saves
	for _, e := range exercises {
		if s.code[e.LearnerDir()], s.latest = d, e; e.SharesCode() {
			s.intended = e
		}
	}
	if len(exercises) > 1 {
		s.latest = nil
	}
	changed := slices.DeleteFunc(s.course.Exercises(), func(e *course.Exercise) bool { return s.draft(e) != d })
	s.update(s.work.afterSave(s.position(), changed), "save %v %+v", course.Names(exercises), d)
}

// finishRun ends the run that is in progress. It returns false if there is none.
func (s *session) finishRun() bool {
	e := s.work.next()
	if e == nil {
		return false
	}
	at, record, o := s.position(), s.progress.Exercises[e.ID], testsFailed
	record.Runs++
	if s.isRight(e) {
		learner.RecordPass(&record, e, s.fingerprint(e), false)
		o = testsPassed
	} else {
		learner.RecordFailure(&record, &suite.Result{Exercise: e})
		if record.Failed = s.fingerprint(e); s.draft(e).broken {
			o = testsNotRun
		}
	}
	s.progress.Exercises[e.ID], s.judged[e] = record, s.draft(e)
	s.verdicts[verdict.File(e.ID)] = verdict.Verdict{Passed: o == testsPassed, Untouched: s.state(e) == learner.Untouched}
	earlier, later := e.Stages()
	later = slices.DeleteFunc(later, func(other *course.Exercise) bool { return !e.SharesCode() || !other.SharesCode() || at.IsOpen(other) })
	recheck := slices.DeleteFunc(slices.Concat(earlier, later), func(e *course.Exercise) bool { return s.progress.Exercises[e.ID].Passed == s.fingerprint(e) })
	s.update(s.work.afterRun(at, e, o, recheck), "  %s passes: %v", e.Name(), o == testsPassed)
	return true
}

// settle lets watch finish, and checks what the learner is left with.
func (s *session) settle() {
	s.t.Helper()
	for runs := 0; s.finishRun(); runs++ {
		s.require(runs < 100, "watch never stops testing")
	}
	at := s.position()
	for _, e := range at.All {
		if !e.SharesCode() && s.draft(e).version > 0 {
			s.require(s.judged[e] == s.draft(e), "%s has no verdict on its code", e.Name())
			s.require(!s.isRight(e) || !at.IsOpen(e), "%s is right, but has not passed", e.Name())
		}
	}
	if e := s.intended; e != nil {
		reached := slices.IndexFunc(s.stages, func(stage *course.Exercise) bool {
			return s.judged[stage] == s.draft(e) && (stage == e || !s.isRight(stage) || slices.Index(s.stages, stage) > slices.Index(s.stages, e))
		})
		s.require(reached >= 0, "the save for %s got only the pass of an earlier stage", e.Name())
		for _, stage := range s.stages[:slices.Index(s.stages, e)+1] {
			s.require(!s.isRight(e) || !at.IsOpen(stage), "%s is right, but has not passed", stage.Name())
		}
	}
	s.checkPassedStages(at)
	if e, shown := s.latest, s.work.shown; e != nil {
		explainsStage := e.IsStage() && shown.SharesCode() && (e.SharesCode() || !s.isRight(shown))
		s.require(shown == e || explainsStage, "the latest save was for %s, but the screen shows %s", e.Name(), shown.Name())
		s.require(s.judged[shown] == s.draft(shown), "the screen shows an old verdict")
	}
	s.checkBook(at)
}

// checkPassedStages checks that, once the stage being worked on passes, the first stage that the code breaks doesn't count as passed.
func (s *session) checkPassedStages(at *learner.Position) {
	s.t.Helper()
	passesNow := s.work.stage != nil && s.progress.Exercises[s.work.stage.ID].Passed == s.fingerprint(s.work.stage)
	if i := slices.IndexFunc(s.stages, func(e *course.Exercise) bool { return !s.isRight(e) }); i >= 0 && passesNow {
		s.require(at.IsOpen(s.stages[i]), "%s is broken, but counts as passed", s.stages[i].Name())
	}
}

// checkBook checks that the saved files lead the book to the page that the tool leads to.
func (s *session) checkBook(at *learner.Position) {
	s.t.Helper()
	book := route.New(s.course, route.ReadLearner(func(name string, v any) error {
		var saved any = s.progress
		if name != "progress.json" {
			var found bool
			if saved, found = s.verdicts[name]; !found {
				return fs.ErrNotExist
			}
		}
		text, err := json.Marshal(saved)
		require.NoError(s.t, err)
		return json.Unmarshal(text, v)
	}))
	s.require(book.Resume().Page == at.Page(), "the book continues at %s, but the tool at %s", book.Resume().Page, at.Page())
	if e := at.Current(); e != at.LastTested && at.States[e] == learner.Untouched && !at.FinishedAgenda() && !at.FinishedCourse() {
		s.require(at.LeadsTo(e), "next leads off the route, to %s", e.Name())
	}
}

func (s *session) require(ok bool, format string, args ...any) {
	s.t.Helper()
	if !ok {
		s.t.Fatalf("%s, after:\n%s", fmt.Sprintf(format, args...), strings.Join(s.history, "\n"))
	}
}

// stageDraft returns code that passes the stages up to e, or only those before it.
func (s *session) stageDraft(e *course.Exercise, right bool) draft {
	passes := slices.Index(s.stages, e)
	if right {
		passes++
		if passes < len(s.stages) && s.stages[passes].IsExperiment() {
			passes++
		}
	}
	return draft{passes: passes}
}

func (s *session) isSeenFailing(e *course.Exercise) bool {
	return s.state(e) == learner.Started && s.judged[e] == s.draft(e)
}

// saveProject saves an attempt at a stage. The learner moves on as soon as their code is right, without waiting for the verdict.
func (s *session) saveProject(r *rand.Rand, stage int) (next int) {
	if failed := slices.IndexFunc(s.stages[:stage], s.isSeenFailing); failed >= 0 {
		stage = failed
	}
	e := s.stages[stage]
	d := s.stageDraft(e, r.IntN(2) == 0)
	switch r.IntN(8) {
	case 0:
		d.broken = true
	case 1:
		d.passes = r.IntN(stage + 1) // it may break an earlier stage
	}
	s.save(d, e)
	if !s.isRight(e) {
		return stage
	}
	if stage++; stage < len(s.stages) && s.stages[stage].IsExperiment() && r.IntN(2) == 0 {
		stage++
	}
	return min(stage, len(s.stages)-1)
}

func TestWorklist_RandomWalks(t *testing.T) {
	c := tooltest.Course(t)
	class, err := agenda.Load(c, "one-day")
	require.NoError(t, err)
	ordinary := slices.DeleteFunc(c.Exercises(), func(e *course.Exercise) bool { return !e.HasCode() || e.SharesCode() })
	walks := 300
	if !soak.Long() {
		walks = 30
	}
	for seed := range walks {
		r := rand.New(rand.NewPCG(uint64(seed), 1))
		place, stage := r.IntN(len(ordinary)), 0
		s := newSession(t, c, ordinary[place])
		s.history = append(s.history, fmt.Sprint("(seed ", seed, ")"))
		if seed%4 == 0 {
			s.progress.Agenda = class
		}
		inProject := r.IntN(10) // tenths of the saves
		attempt := func() draft { return draft{passes: min(r.IntN(3), 1), broken: r.IntN(8) == 0} }
		for range 60 {
			switch n := r.IntN(20); {
			case n < 8 && r.IntN(10) < inProject:
				stage = s.saveProject(r, stage)
			case n < 7:
				place = (place + []int{0, 1, 1, r.IntN(len(ordinary))}[r.IntN(4)]) % len(ordinary)
				s.save(attempt(), ordinary[place])
			case n < 8:
				s.save(attempt(), ordinary[place], ordinary[r.IntN(len(ordinary))])
			case n < 14:
				s.finishRun()
			case n < 16:
				s.settle()
			case n < 19 && s.work.next() != s.work.shown:
				e := s.work.shown
				if n < 18 {
					e = s.position().Current()
				}
				if s.latest = nil; e.HasCode() { // a session has no model of a lab's code
					s.update(s.work.show(e), "key for %s", e.Name())
				}
			case n == 19 && s.canRestart():
				s.watch(s.position().Current())
			}
		}
		s.settle()
	}
}

// In the steps, +, - and ! save code for a stage that is right, is wrong or doesn't build, and ~ saves code that breaks the first stage.
// A semicolon finishes one run, and a period finishes all.
func TestWorklist_Stages(t *testing.T) {
	c := tooltest.Course(t)
	for _, tt := range []struct{ name, steps, shown string }{
		{"a pass stays on the screen", "+start .", "start"},
		{"a compile error on the way changes nothing", "!start . +start .", "start"},
		{"the next save tests the next stage", "+start . -restarts .", "restarts"},
		{"so does a save during the run", "+start +restarts .", "restarts"},
		{"so does a save during the first run", "+start watch +restarts .", "restarts"},
		{"a stage that the code breaks takes the screen", "+start . ~restarts .", "start"},
		{"code that doesn't build is tested once", "+start . +restarts ; !holds .", "holds"},
		{"the experiment is made", "+start +restarts +holds . n . -retries .", "retries"},
		{"the experiment is undone", "+start +restarts +holds . n . -retries . +retries .", "retries"},
		{"the experiment is left out", "+start +restarts +holds . !payments . -payments .", "payments"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			first, err := c.Exercise("start")
			require.NoError(t, err)
			s := newSession(t, c, first)
			s.settle()
			for step := range strings.FieldsSeq(tt.steps) {
				switch step {
				case ".":
					s.settle()
				case ";":
					s.finishRun()
				case "watch":
					s.watch(s.work.shown)
				case "n":
					s.latest = nil
					s.update(s.work.show(s.position().Current()), "n")
				default:
					e, err := c.Exercise(step[1:])
					require.NoError(t, err)
					d := s.stageDraft(e, step[0] == '+' || step[0] == '~')
					if d.broken = step[0] == '!'; step[0] == '~' {
						d.breaks = first
					}
					if s.save(d, e); d.breaks != nil {
						s.intended = nil
					}
				}
			}
			s.require(s.work.shown.Name() == tt.shown, "the screen shows %s, want %s", s.work.shown.Name(), tt.shown)
		})
	}
}

func TestWorklist_RechecksEveryStageThatHasPassed(t *testing.T) {
	c := tooltest.Course(t)
	stages, err := cli.SelectExercises(c, []string{"start", "restarts", "holds"})
	require.NoError(t, err)
	start, holds := stages[0], stages[2]
	s := newSession(t, c, start)
	for _, e := range stages {
		s.save(s.stageDraft(e, true), e)
		s.settle()
	}
	for _, broken := range []*course.Exercise{start, holds} { // the second save repairs the first stage
		d := s.stageDraft(holds, true)
		d.breaks = broken
		s.save(d, holds)
		s.intended = nil
		s.settle()
		s.require(s.position().IsOpen(broken), "%s counts as passed", broken.Name())
	}
}

// A pass isn't recorded if the learner has edited the tests, so every other stage stays unchecked.
func TestWorklist_EndsIfNoPassIsRecorded(t *testing.T) {
	c := tooltest.Course(t)
	s := newSession(t, c, c.Exercises()[0])
	for _, first := range s.stages {
		w, runs := worklist{}.show(first), 0
		for e := first; e != nil; e = w.next() {
			others := slices.DeleteFunc(slices.Clone(s.stages), func(other *course.Exercise) bool { return other == e })
			w = w.afterRun(s.position(), e, testsPassed, others)
			runs++
			require.LessOrEqual(t, runs, len(s.stages), "from %s", first.Name())
		}
	}
}

func TestWorklist_KeepsThePlace(t *testing.T) {
	c := tooltest.Course(t)
	exercises, err := cli.SelectExercises(c, []string{"counter", "mailbox", "adversary", "start"})
	require.NoError(t, err)
	counter, mailbox, adversary, start := exercises[0], exercises[1], exercises[2], exercises[3]
	class, err := agenda.Load(c, "one-day")
	require.NoError(t, err)
	s := newSession(t, c, mailbox)
	s.progress.Agenda = class
	s.settle()

	s.update(s.work.afterSave(s.position(), []*course.Exercise{counter, start}), "update changes two stubs")
	require.Equal(t, mailbox, s.work.shown)

	s.save(draft{passes: 1}, adversary)
	s.settle()
	require.Equal(t, mailbox, s.position().Current(), "after a pasted answer")

	s.watch(counter)
	s.save(draft{passes: 1}, counter)
	s.settle()
	require.Equal(t, mailbox, s.position().Current(), "after an exercise that the class skips")

	s.save(draft{}, adversary)
	s.settle()
	require.Equal(t, adversary, s.position().Current(), "after work on another exercise")
}

func TestWorklist_ReturnsFromAnEarlyEdit(t *testing.T) {
	c := tooltest.Course(t)
	exercises, err := cli.SelectExercises(c, []string{"kinds", "placement", "adversary"})
	require.NoError(t, err)
	kinds, placement, adversary := exercises[0], exercises[1], exercises[2]
	s := newSession(t, c, kinds)
	work := func(d draft, e *course.Exercise) string {
		s.save(d, e)
		s.settle()
		return s.position().Current().Title
	}
	work(draft{}, placement)
	require.Equal(t, "Adversary", work(draft{}, adversary))
	require.Equal(t, "Placement", work(draft{passes: 1}, kinds), "after the first pass of an earlier exercise")

	require.Equal(t, "Adversary", work(draft{}, adversary))
	require.Equal(t, "Adversary", work(draft{passes: 1}, kinds), "after polishing an earlier exercise")
}

// For every three required exercises: the learner fails the last and perhaps the middle one, and then passes the first at once.
func TestWorklist_SkipsNoBegunExercise(t *testing.T) {
	c := tooltest.Course(t)
	all, err := cli.SelectExercises(c, []string{"counter", "mailbox", "bank", "kinds", "placement", "adversary", "probe"})
	require.NoError(t, err)
	for i, first := range all {
		for j, middle := range all[i+1:] {
			for _, last := range all[i+j+2:] {
				for _, begun := range [][]*course.Exercise{{last}, {middle, last}} {
					s := newSession(t, c, first)
					for _, e := range begun {
						s.save(draft{}, e)
						s.settle()
					}
					s.save(draft{passes: 1}, first)
					s.settle()
					at := s.position()
					if len(begun) == 1 {
						require.Equal(t, last.Title, at.Current().Title, s.history)
					} else {
						require.LessOrEqual(t, slices.Index(at.All, at.Current()), slices.Index(at.All, middle), s.history)
					}
				}
			}
		}
	}
}

func TestWorklist_ALeftoverKeepsThePlace(t *testing.T) {
	c := tooltest.Course(t)
	for leftover, agenda := range map[string][]string{"counter": nil, "members": nil, "kinds": {"4.1", "4.3", "4.4"}} {
		exercises, err := cli.SelectExercises(c, []string{leftover, "lookup"})
		require.NoError(t, err)
		s := newSession(t, c, exercises[1])
		if agenda != nil {
			s.progress.Agenda.Name, s.progress.Agenda.IDs = "short", agenda
		}
		s.save(draft{passes: 1}, exercises[0])
		s.settle()
		require.Equal(t, "Lookup", s.position().Current().Title, leftover)
	}
}

func TestWorklist_LabKeepsTheScreenOnlyForARepair(t *testing.T) {
	c := tooltest.Course(t)
	exercises, err := cli.SelectExercises(c, []string{"lookup", "drain", "docker-lab"})
	require.NoError(t, err)
	lookup, drain, lab := exercises[0], exercises[1], exercises[2]
	at := learner.NewPosition(c, progress.Progress{Exercises: map[string]progress.Record{lookup.ID: {Passed: "old"}}},
		learner.States{lookup: learner.Changed, drain: learner.Started, lab: learner.Untouched})
	w := worklist{shown: lab}
	require.Equal(t, worklist{shown: lab, queue: []*course.Exercise{lookup, lab}}, w.afterSave(at, []*course.Exercise{lookup, lab}))
	require.Equal(t, worklist{shown: drain, queue: []*course.Exercise{drain, lab}, keepsPlace: true}, w.afterSave(at, []*course.Exercise{drain, lab}))
}
