package rig

import (
	"testing/synctest"
	"time"
)

// Advance is testkit.Advance for the packages that testkit imports. It panics outside a bubble.
func Advance(d time.Duration) {
	<-time.After(d)
	synctest.Wait()
}
