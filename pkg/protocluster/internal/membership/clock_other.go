//go:build !linux && !darwin

package membership

import "time"

// asleep returns 0, because this system cannot detect suspension. A jump in the wall
// clock proves nothing, since the clock can be set.
func asleep() time.Duration { return 0 }
