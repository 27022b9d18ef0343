package story

import "time"

// returnTimeout is the timeout of Returns. Only code that never returns reaches it.
const returnTimeout = 3 * time.Second

// Returns calls f in a new goroutine and ends the test with failure if f does not return
// within a few seconds. Use it for code that a bug could block forever in a way the test
// cannot interrupt, which would make a bubble panic. It must be called outside a bubble,
// and f must not end the test.
func (s *Story) Returns(f func(), failure Failure) {
	s.t.Helper()
	done := make(chan struct{})
	go func() { // leaked if f never returns
		defer close(done)
		f()
	}()
	late := time.NewTimer(returnTimeout)
	defer late.Stop()
	select {
	case <-done:
	case <-late.C:
		s.Fatal(failure)
	}
}
