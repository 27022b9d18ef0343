package story

import (
	"context"
	"errors"
	"fmt"
	"os"
	"runtime/debug"
	"strings"
	"sync"
	"testing"

	"github.com/protocluster/workshop/chapters/todo"
)

// A Play is one run of a script on a new instance of the learner's code, in a bubble of its own. It ends at
// its first failure. Only the goroutine that runs the script, or one that it is waiting for, may call its methods.
type Play struct {
	Ctx context.Context //nolint:containedctx // done when the script ends

	t     *testing.T // of the bubble
	story *Story
	picks []uint8  // the current step's unused choices
	final []func() // the arguments of Finally

	mu      sync.Mutex
	notes   []note   // guarded by mu, as are the fields below
	failure *Failure // the first one
	stub    error    // set if the failure is that the code is not implemented yet
}

// A note is formatted only if its play is the one that is reported.
type note struct {
	format string
	args   []any
}

func (n note) String() string { return fmt.Sprintf(n.format, n.args...) }

// errEnded unwinds the script of a play that has failed.
var errEnded = errors.New("the play has ended")

// Note adds a step to the report. Note a call before making it, in case it panics. The arguments must not change later.
func (p *Play) Note(format string, args ...any) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.failure != nil {
		return
	}
	p.notes = append(p.notes, note{format, args})
	if os.Getenv(stepsVariable) != "" {
		p.story.printStep(event{what: fmt.Sprintf(format, args...)})
	}
}

// Repeat calls f with each number from 0 to n-1. The report shows the steps of only the first call and the last.
func (p *Play) Repeat(n int, f func(i int)) {
	var afterFirst int
	for i := range n {
		p.mu.Lock()
		if i == 1 {
			afterFirst = len(p.notes)
		} else if i > 1 && p.failure == nil {
			p.notes = append(p.notes[:afterFirst], note{"… %d more like that", []any{i - 1}})
		}
		p.mu.Unlock()

		f(i)
	}
}

// Fail ends the play. The arguments are the fields Read, Got, Want and Happened of its [Failure].
func (p *Play) Fail(read string, got, want any, format string, args ...any) {
	p.record(Failure{Happened: fmt.Sprintf(format, args...), Got: got, Want: want, Read: read})
	panic(errEnded) //nolint:forbidigo // guard recovers
}

// Implemented ends the play if err came from a stub.
func (p *Play) Implemented(err error) {
	if !todo.Is(err) {
		return
	}
	p.mu.Lock()
	p.stub = err
	p.mu.Unlock()
	p.Fail("what-to-write", nil, nil, "Not implemented yet.")
}

// Finally calls check at the end of the script. Like deferred calls, the checks run in reverse order.
func (p *Play) Finally(check func()) { p.final = append(p.final, check) }

// Cleanup calls stop once p.Ctx is done, even if the play has failed. Use it to end the goroutines of a system or a node.
func (p *Play) Cleanup(stop func()) { p.t.Cleanup(stop) }

// Unchanged fails the play if value prints differently at the end of the script than it does now. Use it for
// memory that the learner's code must not write to again. The description starts a sentence.
func (p *Play) Unchanged(value any, read, description string) {
	before := fmt.Sprint(value)
	p.Finally(func() {
		if after := fmt.Sprint(value); after != before {
			p.Fail(read, after, before, "%s was modified.", description)
		}
	})
}

// Go calls f on a new goroutine, which must end once p.Ctx is done. If f panics, the play fails.
func (p *Play) Go(f func()) { go p.guard(f) }

// guard calls f, and records a panic as the play's failure.
func (p *Play) guard(f func()) {
	defer func() {
		value := recover()
		if value == nil || value == any(errEnded) {
			return
		}
		happened := fmt.Sprintf("The test panicked: %v.", value)
		if site := panicSite(string(debug.Stack())); site != "" {
			happened = fmt.Sprintf("Your code panicked at %s: %v.", site, value)
		}
		p.record(Failure{Happened: happened, Read: "what-to-write"})
	}()
	f()
}

func (p *Play) record(f Failure) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.failure == nil {
		p.failure = &f
	}
}

func (p *Play) failed() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.failure != nil
}

// report ends the test with the steps and the failure of p, and with the misconception and lesson of advice.
func (p *Play) report(advice Failure) {
	p.mu.Lock()
	f, stub, steps := *p.failure, p.stub, collapse(p.notes)
	p.mu.Unlock()

	p.story.Need(stub, f)
	for _, step := range steps {
		p.story.Recall("%s", step)
	}
	f.Misconception, f.Lesson = advice.Misconception, advice.Lesson
	p.story.Fatal(f)
}

// collapse formats the notes, with one line for each run of equal ones.
func collapse(notes []note) (steps []string) {
	times := 1
	for i, n := range notes {
		switch text := n.String(); {
		case i+1 < len(notes) && notes[i+1].String() == text:
			times++
		case times > 1:
			steps = append(steps, fmt.Sprintf("%s (%d times)", text, times))
			times = 1
		default:
			steps = append(steps, text)
		}
	}
	return steps
}

// Quoted is a string that prints in quotes, and without its middle if it is long.
type Quoted string

func (q Quoted) String() string {
	const most, end = 30, 6
	if len(q) <= most {
		return fmt.Sprintf("%q", string(q))
	}
	short := strings.ToValidUTF8(string(q[:end]+"…"+q[len(q)-end:]), "")
	return fmt.Sprintf("%q (%d bytes)", short, len(q))
}
