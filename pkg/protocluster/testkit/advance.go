package testkit

import (
	"testing/synctest"
	"time"
)

// Advance moves the bubble's clock forward by d, then waits until every other goroutine
// is blocked. It panics outside a synctest bubble.
func Advance(d time.Duration) {
	time.Sleep(d) //nolint:forbidigo // the only sleep allowed in the library
	synctest.Wait()
}
