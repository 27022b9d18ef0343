package story

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/protocluster/workshop/chapters/todo"
	"github.com/protocluster/workshop/exercises_test/internal/hang"
	"github.com/protocluster/workshop/internal/trace"
)

// Story records one run of an exercise test.
type Story struct {
	t       testing.TB
	place   place
	claim   string
	seed    uint64 // 0 if the test has no seed
	timed   bool   // runs in a bubble, so timestamps are meaningful
	untimed bool   // the digest ignores times and order
	begin   time.Time
	before  string            // a snapshot of the goroutines that are not this story's; guarded by mu
	usage   func() hang.Usage // set by RealTime

	recovered atomic.Pointer[Failure] // the first panic in the learner's code that was logged

	mu        sync.Mutex
	events    []event  // guarded by mu
	restarted int      // the number of events before the latest Restart; guarded by mu
	drawn     []drawn  // guarded by mu
	external  []string // guarded by mu
	lanes     []string // guarded by mu
	verdict   string   // guarded by mu
	unmatched mismatch // the latest failed call to Is; guarded by mu
}

// Failure describes how a test's claim was violated.
type Failure struct {
	Misconception string // directory of an incorrect solution that fails this way, or ""
	Happened      string // one sentence, with concrete values
	Got, Want     any    // omitted if both are nil
	Lesson        string // what to think about, in a sentence or two
	Otherwise     string // the rule that was broken, shown if [Failure.If] withholds the lesson
	Read          string // anchor of a heading in the exercise's README; "" for the top

	difference string // how Got differs from Want, if they look alike
	awaits     string // the exercise whose stub caused the failure, or ""
}

// Begin starts a [Story] for a test that does not depend on time. The claim is one
// sentence that states what should hold, in domain terms.
func Begin(t *testing.T, claim string) *Story {
	t.Helper()
	s := start(t, claim, 0)
	s.before = hang.Snapshot()
	t.Cleanup(func() {
		t.Attr("trace", s.digest())
		if !t.Failed() && !panicking() { // otherwise Fatal or reportPanic prints the trace
			s.printTrace()
		}
	})
	return s
}

func start(t *testing.T, claim string, seed uint64) *Story {
	t.Helper()
	hang.Progress()
	s := &Story{t: t, place: here(t), claim: claim, seed: seed, begin: time.Now()}
	t.Attr("seed", strconv.FormatUint(seed, 10))
	t.Cleanup(s.reportPanic)
	return s
}

// Note adds an event to the trace at the current time. The participant is who, or the
// test itself if who is empty.
func (s *Story) Note(who, format string, args ...any) { s.NoteTo(who, "", format, args...) }

// NoteTo is like [Story.Note], but the trace's page draws the note as a message to another
// participant.
func (s *Story) NoteTo(who, to, format string, args ...any) {
	what := fmt.Sprintf(format, args...)
	e := trace.Event{Lane: who, To: to, Text: what}
	for _, arg := range args {
		if err, ok := arg.(error); ok {
			e.Error = fmt.Sprint(err) // unlike Error, Sprint accepts a nil pointer
		}
	}
	s.note(who, what, drawn{e, true})
}

// Recall adds a row about something that happened earlier to the report. The row has no time, and is not drawn.
func (s *Story) Recall(format string, args ...any) {
	s.mu.Lock()
	defer s.mu.Unlock()
	e := event{step: len(s.events) + 1, at: time.Since(s.begin), what: fmt.Sprintf(format, args...), recalled: true}
	s.events = append(s.events, e)
	if os.Getenv(stepsVariable) != "" {
		s.printStep(e)
	}
}

// note adds what to the report, and d to the page.
func (s *Story) note(who, what string, d drawn) {
	e := event{at: time.Since(s.begin), who: who, what: what}
	s.mu.Lock()
	defer s.mu.Unlock()
	e.step = len(s.events) + 1
	s.events = append(s.events, e)
	d.At = s.elapsed()
	s.drawn = append(s.drawn, d)
	if os.Getenv(stepsVariable) != "" {
		s.printStep(e)
	}
}

// Did notes a call made by the test along with the error it returned, and returns that
// error.
func (s *Story) Did(call string, err error) error {
	what := outcome(call, err)
	s.note("", what, drawn{trace.Event{Text: what, Failed: err != nil}, true})
	return err
}

func outcome(call string, err error) string {
	switch {
	case err == nil:
		return call
	case todo.Is(err):
		return call + ": not implemented yet"
	}
	return fmt.Sprintf("%s: %v", call, err)
}

// Need ends the test with f if err is not nil. If err came from a stub, the report
// instead tells the learner where to start and names no misconception.
func (s *Story) Need(err error, f Failure) {
	s.t.Helper()
	switch {
	case err == nil:
		return
	case todo.Is(err):
		f = Failure{Happened: s.place.unwritten(err), Read: f.Read}
		if stub, ok := errors.AsType[*todo.UnwrittenError](err); ok {
			s.t.Attr("awaits", stub.Exercise)
			f.awaits = stub.Exercise
		}
	case panicked(err) != "":
		f = Failure{Happened: panicked(err), Lesson: "A handler that panics never replies. Fix the panic first.", Read: f.Read}
	case f.Got == nil && f.Want == nil:
		f.Got, f.Want = err.Error(), "no error"
	}
	s.Fatal(f)
}

// learnerFrame matches a stack frame in the learner's code.
var learnerFrame = regexp.MustCompile(`/chapters/(?:chapter\d+|capstone)/\w+/(\w+\.go:\d+)`)

// panicked describes where the learner's actor panicked, or returns "" if err is not
// about such a panic. It recognizes an *actor.PanicError by its fields, so that this
// package need not import the library.
func panicked(err error) string {
	for err != nil {
		failed := reflect.Indirect(reflect.ValueOf(err))
		if failed.Kind() != reflect.Struct {
			failed = reflect.ValueOf(struct{}{})
		}
		if stack := failed.FieldByName("Stack"); stack.Kind() == reflect.String {
			if line := learnerFrame.FindStringSubmatch(stack.String()); line != nil {
				return fmt.Sprintf("Your code panicked at %s: %v.", line[1], failed.FieldByName("Value"))
			}
		}
		next := errors.Unwrap(err)
		if inner := failed.FieldByName("Err"); next == nil && inner.IsValid() {
			next, _ = reflect.TypeAssert[error](inner) // an *actor.ReplyError has no Unwrap method
		}
		err = next
	}
	return ""
}

// Untimed excludes times and order from the trace's digest. Use it in tests of a whole
// cluster, where random backoff changes when events happen but not which ones.
func (s *Story) Untimed() { s.untimed = true }

// Fatal prints a report for f, or for a panic that [Story.Logger] has seen, and ends the test.
func (s *Story) Fatal(f Failure) {
	s.t.Helper()
	anyFailed.Store(true)
	s.excuseStall()
	if cause := s.recovered.Load(); cause != nil {
		f = *cause
	}
	f = s.explain(f)
	t, _ := s.t.(*testing.T)
	if t != nil && f.Misconception != "" {
		t.Attr("misconception", f.Misconception)
	}
	if f.Lesson != "" && f.Lesson != noLesson && f.Lesson != f.Otherwise {
		s.t.Attr("lesson", "true")
	}
	s.publish(f)
	s.print(s.report(f, s.savePage(&f)))
	s.t.FailNow()
}

// place locates an exercise. It is derived from the test's working directory.
type place struct {
	exercise string // "4.6"
	chapter  string // the learner's directory
	hintless bool   // the exercise is a lab, which has no hints
}

func here(t testing.TB) place {
	t.Helper()
	dir, err := os.Getwd()
	if err != nil {
		t.Fatal(err)
	}
	p := placeOf(filepath.ToSlash(dir))
	_, err = os.Stat(filepath.Join("..", "..", "..", filepath.FromSlash(p.chapter), "HINTS.md"))
	p.hintless = errors.Is(err, os.ErrNotExist)
	return p
}

func placeOf(dir string) place {
	parts := strings.Split(dir, "/")
	if len(parts) < 2 {
		return place{}
	}
	chapter, exercise := parts[len(parts)-2], parts[len(parts)-1]
	number, _, _ := strings.Cut(exercise, "_")
	return place{
		exercise: strings.NewReplacer("chapter", "", "capstone", "6").Replace(chapter) + "." + strings.TrimPrefix(number, "0"),
		chapter:  "chapters/" + chapter + "/" + exercise,
	}
}

// unwritten returns the message for an error from a stub.
func (p place) unwritten(err error) string {
	if stub, ok := errors.AsType[*todo.UnwrittenError](err); ok && stub.Exercise != p.exercise {
		return fmt.Sprintf("This test needs exercise %s, which is not implemented yet. "+
			"To work on it first, run: go tool workshop test %[1]s", stub.Exercise)
	}
	if strings.HasPrefix(p.chapter, "chapters/capstone/") && p.exercise != "6.8" { // the other stages share one package
		return "Not implemented yet. Write your solution in chapters/capstone/boxoffice."
	}
	return "Not implemented yet. Write your solution in " + p.chapter + "."
}

// readme returns the path of the exercise's README, followed by the anchor if there is one.
func (p place) readme(anchor string) string {
	file := p.chapter + "/README.md"
	if anchor != "" {
		file += "#" + anchor
	}
	return file
}
