package story

import (
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestContend_RunsEveryCallOncePerRound(t *testing.T) {
	Bubble(t, "Every call runs.", func(t *testing.T, _ *Story) {
		var mu sync.Mutex
		slow := func() {
			mu.Lock()
			defer mu.Unlock()
			assert.False(t, strings.ContainsRune(LongName(), '?'))
		}

		rounds := 0
		Contend(3, func(r *Round) {
			rounds++
			var sum atomic.Int64
			r.Together(slow, func() { sum.Add(1) }, func() { sum.Add(10) }, func() { sum.Add(100) })
			assert.EqualValues(t, 111, sum.Load())
		})

		assert.Greater(t, rounds, jammedRounds)
		assert.LessOrEqual(t, rounds, jammedRounds+30)
	})
}
