package judge

import (
	"cmp"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/protocluster/workshop/chapters/todo"
	"github.com/protocluster/workshop/exercises_test/internal/story"
)

// Bench checks a learner's test against subjects and reports failures through a
// [story.Story].
type Bench struct {
	T        testing.TB
	Story    *story.Story
	Exercise string // "5.1"
	What     string // noun phrase for a subject, such as "a shop"
	Leaves   string // directory of the incorrect solution that leaks a subject's goroutine, if any
}

// try is like Try, but a data race also fails the calling test. It forwards the race
// detector's output so that the race is diagnosed as such, not as an ordinary failure.
// It also forwards what the learner's test printed.
func (b Bench) try(subject string) Outcome {
	b.T.Helper()
	o := Try(b.T, subject)
	for _, line := range o.printed {
		fmt.Fprintf(os.Stdout, "%s: %s\n", subject, line)
	}
	if o.Ending == Raced {
		fmt.Fprintln(b.T.Output(), strings.Join(o.Said, "\n"))
		b.T.FailNow()
	}
	return o
}

// Accepts requires the learner's test to pass on a correct subject. Otherwise it reports
// f along with the test's output.
func (b Bench) Accepts(subject string, f story.Failure) {
	b.T.Helper()
	o := b.try(subject)
	if o.Ending == Unwritten {
		b.Story.Need(todo.Error(b.Exercise), f)
	}
	b.Story.Note("your test", "%s on %s, which is correct", o.Ending, subject)
	if o.Ending == Passed {
		return
	}
	if o.Ending != Failed { // f explains a check that fails, not a panic or a hang
		f = story.Failure{Happened: o.stuck, Read: f.Read}
	}
	if o.RealTime {
		f.Lesson = "Your test was not in a synctest bubble, so any sleep or timer takes real time. Check whether it is waiting for one."
	}
	if o.leaked() {
		f.Misconception, f.Happened = b.Leaves, "A goroutine in its bubble was still blocked when the test returned. "+
			cmp.Or(o.stuck, "It is not in your code.")
		f.Lesson = "A bubble can't end until all of its goroutines have exited. " +
			"Check that your test stops or closes everything that it starts."
	}
	if o.bubbleInBubble() {
		f.Misconception, f.Happened = "", "It calls synctest.Test inside a bubble, but bubbles can't be nested."
		f.Lesson = "Your test already runs in a bubble, so time is already virtual."
	}
	f.Happened = "Your test does not pass on " + b.What + " that is correct (" + subject + "). " + f.Happened
	f.Got, f.Want = o, Passed
	b.Story.Fatal(f)
}

// Catches requires the learner's test to report a failure on a buggy subject. A panic or
// timeout does not count.
func (b Bench) Catches(subject Subject, f story.Failure) {
	b.T.Helper()
	o := b.try(subject.Name)
	b.Story.Note("your test", "%s on %s, which %s", o.Ending, subject.Name, subject.Does)
	switch o.Ending {
	case Failed:
		return
	case Passed:
		f.Happened = "Your test passes on " + b.What + " that " + subject.Does + ". " + f.Happened
	case Hung:
		f.Happened = "Your test of " + b.What + " that " + subject.Does + " never finishes. " + o.stuck
		f.Misconception, f.Lesson = "", "A test must end and report a failure, even if what it expects never happens."
	default:
		f.Happened = "Your test of " + b.What + " that " + subject.Does + " ends without reporting a failure. " + o.stuck
		f.Otherwise = "A panic or a deadlock doesn't count as catching the bug. The test must fail and then return."
		f.Lesson = f.Otherwise
		if !o.Mentions("deadlock") { // the known mistakes only block, so another panic has another cause
			f.Misconception = ""
		}
	}
	f.Got, f.Want = o, "failed, because "+b.What+" "+subject.Does
	b.Story.Fatal(f)
}
