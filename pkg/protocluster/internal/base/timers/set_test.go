package timers_test

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/timers"
)

func TestSet(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var s timers.Set
		var once, often, never atomic.Int32
		start := func(delay, interval time.Duration, n *atomic.Int32) (cancel func()) {
			return s.Start(nil, delay, interval, func() { n.Add(1) })
		}
		check := func(after time.Duration, wantOnce, wantOften int32) {
			t.Helper()
			<-time.After(after)
			synctest.Wait()
			if a, b, c := once.Load(), often.Load(), never.Load(); a != wantOnce || b != wantOften || c != 0 {
				t.Errorf("%d, %d and %d calls, want %d, %d and 0", a, b, c, wantOnce, wantOften)
			}
		}
		start(time.Second, 0, &once)
		cancel := start(time.Second, 0, &never)
		stop := start(500*time.Millisecond, 2*time.Second, &often)
		cancel()
		cancel()
		check(3*time.Second, 1, 2)
		stop()
		check(time.Hour, 1, 2)
		start(0, 0, &once)
		start(time.Second, time.Second, &never)
		check(0, 2, 2)
		s.Close()
		start(0, 0, &never)()
		check(time.Hour, 2, 2)
		s.Close()
	})
}

// A timer may cancel itself, and Close does not wait for running callbacks.
func TestSet_CancelFromWithin(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var s timers.Set
		var n atomic.Int32
		cancels := make(chan func(), 1)
		cancels <- s.Start(nil, time.Second, time.Second, func() {
			n.Add(1)
			(<-cancels)()
			s.Close()
		})
		<-time.After(time.Hour)
		if n.Load() != 1 {
			t.Errorf("%d calls, want 1", n.Load())
		}
	})
}

// End cancels all of one owner's timers and no others.
func TestSet_End(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var s timers.Set
		var owner timers.Owner
		var own, others atomic.Int32
		s.Start(nil, time.Second, time.Second, func() { others.Add(1) })
		s.End(&owner)
		for range 2 { // the second round uses timers started after End
			s.Start(&owner, time.Second, time.Second, func() { own.Add(1) })
			s.Start(&owner, 0, 0, func() { own.Add(1) })
			s.Start(&owner, time.Hour, 0, func() { own.Add(100) })()
			<-time.After(2500 * time.Millisecond)
			s.End(&owner)
		}
		<-time.After(5500 * time.Millisecond)
		s.Close()
		assert.EqualValues(t, 6, own.Load(), "calls of the owner's timers")
		assert.EqualValues(t, 10, others.Load(), "calls of the other timer")
	})
}
