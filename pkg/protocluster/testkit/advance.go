package testkit

import (
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/testkit/internal/rig"
)

// Advance moves the bubble's clock forward by d, then waits until every other goroutine
// is blocked. It panics outside a synctest bubble.
func Advance(d time.Duration) { rig.Advance(d) }
