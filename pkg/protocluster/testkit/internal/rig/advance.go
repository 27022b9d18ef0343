package rig

import (
	"testing/synctest"
	"time"
)

// Advance is like testkit.Advance.
func Advance(d time.Duration) {
	<-time.After(d)
	synctest.Wait()
}
