package poison_test

import (
	"testing"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/poison"
)

// innocentIsParked plays out an innocent call that takes the given time, on the same member as a guilty call that
// crashes it at once. Both have been running during a first crash.
func innocentIsParked(takes time.Duration) bool {
	var guiltyAt, innocentAt time.Duration // of their next attempts
	innocent := 0
	for guilty := 1; guilty <= poison.Limit && innocent < poison.Limit; guilty++ {
		if innocentAt+takes < guiltyAt {
			return false
		}
		if innocentAt <= guiltyAt {
			innocent++
			innocentAt = max(innocentAt+poison.Backoff(innocent), guiltyAt)
		}
		guiltyAt += poison.Backoff(guilty)
	}
	return innocent == poison.Limit
}

func TestBackoff_SeparatesSuspects(t *testing.T) {
	const trials = 500_000
	for takes, most := range map[time.Duration]int{30 * time.Second: 5, 5 * time.Minute: trials / 10_000} {
		parked := 0
		for range trials {
			if innocentIsParked(takes) {
				parked++
			}
		}
		if t.Logf("%v: %d parked", takes, parked); parked > most {
			t.Errorf("%d of %d innocent calls that take %v were parked, want at most %d", parked, trials, takes, most)
		}
	}
}
