package story

import (
	"fmt"
	"testing"
	"time"

	"github.com/protocluster/workshop/exercises_test/internal/hang"
)

// maxStall is the longest time for which the machine may hold up a test with real timeouts.
const maxStall = 200 * time.Millisecond

// RealTime declares that the rest of the test depends on real timeouts, such as those of a
// connection between processes. If the machine stalls and the test then fails, it is [Unjudged].
// RealTime must be called outside a bubble.
func (s *Story) RealTime() {
	s.usage = hang.Observe()
	s.t.Cleanup(func() { s.usage() })
}

// excuseStall ends the test without a verdict if it runs in real time and the machine has stalled.
func (s *Story) excuseStall() {
	s.t.Helper()
	if s.usage == nil {
		return
	}
	if stall := s.usage().Stall; stall > maxStall {
		Unjudged(s.t, fmt.Sprintf("this machine stalled for %v during a test with real timeouts", stall.Round(10*time.Millisecond)))
	}
}

// Unjudged ends a test that can't tell whether the learner's code is correct. The test fails, but
// the workshop command records no verdict. The reason is a clause on one line.
func Unjudged(t testing.TB, reason string) {
	t.Helper()
	t.Attr("unjudged", reason)
	t.Fatalf("No verdict, because %s. Run the tests again.", reason)
}
