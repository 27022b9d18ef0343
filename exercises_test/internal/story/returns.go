package story

import (
	"time"

	"github.com/protocluster/workshop/exercises_test/internal/hang"
)

// returnLimit is the limit of Returns. Only code that never returns reaches it.
const returnLimit = 3 * time.Second

// Returns calls f in a new goroutine and ends the test with failure if f hangs for a few
// seconds, as package hang measures them. Use it for code that a bug could block forever in a
// way the test cannot interrupt, which would make a bubble panic. It must be called outside a
// bubble, and f must not end the test.
func (s *Story) Returns(f func(), failure Failure) {
	s.t.Helper()
	done := make(chan struct{})
	go func() { // leaked if f never returns
		defer close(done)
		f()
	}()
	if !hang.Wait(done, returnLimit) {
		s.Fatal(failure)
	}
}
