package admission

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

// A large batch that ends leaves room below the limit, so nothing is rejected for a while.
func TestLimit_OutlastsTheRoomThatABatchLeaves(t *testing.T) {
	for name, seconds := range map[string]int{"descending": 3, "rising": 7} {
		var l limit
		last := time.Now()
		l.fall(last, 3*time.Second, storeFloor)
		for range seconds {
			last = last.Add(time.Second)
			assert.True(t, l.rejects(last, 3*time.Second), name)
		}
		assert.True(t, l.active(last.Add(2*time.Second)), name)
		assert.False(t, l.active(last.Add(3*time.Second)), name)
	}
}

func TestGauge_SmallBatchesThatHaveWaitedDoNotSetThePaceOfLoads(t *testing.T) {
	store := NewStore(4 * time.Second)
	for _, g := range []*gauge{&store.Reads.gauge, &store.Writes.gauge} {
		now := time.Now()
		g.resume(now)
		for _, n := range []int{50, 500, 50} {
			now = now.Add(time.Second)
			g.served(now, n, n, time.Second)
		}
	}
	assert.Equal(t, 5*time.Millisecond, store.Reads.gauge.pace())
	assert.Equal(t, 20*time.Millisecond, store.Writes.gauge.pace())
}

func TestLimit_EndsHoweverHighItIs(t *testing.T) {
	var l limit
	now := time.Now()
	l.fall(now, 10*time.Second, storeFloor)
	for range 11 {
		now = now.Add(time.Second)
		assert.False(t, l.rejects(now, time.Second))
	}
	assert.False(t, l.active(now))
}
