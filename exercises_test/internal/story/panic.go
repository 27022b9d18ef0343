package story

import (
	"fmt"
	"os"
	"runtime"
	"strings"
)

// lastSteps is the number of steps shown before a panic.
const lastSteps = 8

// reportPanic prints the last steps of a panicking test, which never gets to print a report.
// It handles only panics on the test's goroutine, because any other panic exits the
// process immediately.
func (s *Story) reportPanic() {
	if !panicking() {
		return
	}
	table := s.timeline(lastSteps).lines()
	if len(table) == 0 {
		return
	}
	s.publish(Failure{Happened: "The code panicked."})
	fmt.Fprintf(s.t.Output(), "%s\nThe code panicked after:\n  %s\n", s.headline(), strings.Join(table, "\n  "))
	if page := s.savePage(&Failure{Happened: "The code panicked."}); page != "" {
		fmt.Fprintln(s.t.Output(), "trace:   "+page)
	}
}

// Done closes done, unless the goroutine is panicking. Defer it in a goroutine that calls the learner's code.
// A deferred close would let the test take further steps, or even pass, before the panic ends the process.
func Done(done chan<- struct{}) {
	if !panicking() {
		close(done)
	}
}

// panicking reports whether the calling goroutine is panicking. It must be called from a
// deferred function.
func panicking() bool {
	callers := make([]uintptr, 64)
	frames := runtime.CallersFrames(callers[:runtime.Callers(1, callers)])
	for {
		frame, more := frames.Next()
		if frame.Function == "runtime.gopanic" {
			return true
		}
		if !more {
			return false
		}
	}
}

// printStep prints e immediately, so that it survives a crash. Standard output is unbuffered,
// and go test -json attributes it to the running test.
func (s *Story) printStep(e event) {
	text := e.what
	if e.who != "" {
		text = e.who + ": " + text
	}
	if s.timed && !e.recalled {
		text = fmt.Sprintf("%.3fs  %s", e.at.Seconds(), text)
	}
	fmt.Fprintf(os.Stdout, "=== STEP  %s\n", strings.ReplaceAll(text, "\n", "; "))
}
