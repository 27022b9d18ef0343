package story

import (
	"fmt"
	"os"
	"slices"
)

// Restart declares that the test continues with a new instance of the learner's code. The report of a failure or
// a crash then omits the earlier steps, which that instance never took. The full trace keeps them.
func (s *Story) Restart() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.restarted = len(s.events)
	if os.Getenv(stepsVariable) != "" {
		fmt.Fprintln(os.Stdout, "=== RESTART")
	}
}

// Aside calls f, which tries something on a separate instance of the learner's code. If f panics, the report
// shows what, which describes the attempt, instead of the test's steps.
func (s *Story) Aside(what string, f func()) {
	defer func() {
		if panicking() {
			s.Restart()
			s.Recall("%s", what)
		}
	}()
	f()
}

// current returns the events since the latest call of [Story.Restart].
func (s *Story) current() []event {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.events[s.restarted:])
}
