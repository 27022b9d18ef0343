package connection

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
)

// Skipping locked rows costs the database CPU, so it must not last.
func TestExpectsLocks_EndsAfterAMinute(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var p Pool
		for ago, want := range map[time.Duration]bool{59 * time.Second: true, time.Minute: false} {
			p.locks.outsiderSeenAt.Store(new(time.Now().Add(-ago)))
			assert.Equal(t, want, p.ExpectsLocks(), "%v after a timeout", ago)
		}
	})
}
