package story

import (
	"slices"
	"strings"
	"time"

	"github.com/protocluster/workshop/exercises_test/internal/hang"
)

const (
	returnLimit  = 3 * time.Second        // only code that never returns reaches it
	lookInterval = 500 * time.Millisecond // how often Returns looks for a mutex that was left locked
)

// Returns calls f in a new goroutine and ends the test with failure if f hangs for a few
// seconds, as package hang measures them. Use it for code that a bug could block forever in a
// way the test cannot interrupt, which would make a bubble panic. It must be called outside a
// bubble, and f must not end the test.
//
// The report starts with where the learner's goroutines are blocked. If one is waiting for a
// mutex, the report explains that instead of failure.
func (s *Story) Returns(f func(), failure Failure) {
	s.t.Helper()
	s.returns(f, failure, hang.NoMutex)
}

// Reenters is like [Story.Returns], for an f in which a callback calls the learner's code again. It also
// reports failure if a mutex is held across that callback.
func (s *Story) Reenters(f func(), failure Failure) {
	s.t.Helper()
	s.returns(f, failure, hang.NoMutex, hang.Relocked, hang.Held)
}

func (s *Story) returns(f func(), failure Failure, supporting ...hang.Cause) {
	s.t.Helper()
	done := make(chan struct{})
	go func() { // leaked if f never returns
		defer Done(done)
		f()
	}()
	var found hang.Finding
	for range returnLimit / lookInterval {
		if hang.Wait(done, lookInterval) {
			return
		}
		if found = hang.Examine(hang.Snapshot(), s.startedHere); found.Cause == hang.Abandoned {
			break
		}
	}
	s.Fatal(failure.given(found, slices.Contains(supporting, found.Cause)))
}

// startedHere reports whether a goroutine of a snapshot started after the story began. The others
// may be left over from a test that failed.
func (s *Story) startedHere(goroutine string) bool {
	id, _, _ := strings.Cut(goroutine, "[")
	s.mu.Lock()
	defer s.mu.Unlock()
	return !strings.Contains(s.before, id+"[")
}
