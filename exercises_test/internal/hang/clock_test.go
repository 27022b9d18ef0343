package hang

import (
	"sync/atomic"
	"testing"
	"time"
)

func TestUsage_CountsOnlyTimeAtDisposal(t *testing.T) {
	for _, test := range []struct {
		name         string
		elapsed, cpu time.Duration
		blocked      bool
		want         time.Duration
	}{
		{"starved", time.Minute, time.Millisecond, false, time.Millisecond},
		{"suspended while blocked", time.Hour, 0, true, interval},
		{"busy on eight CPUs", interval, 8 * interval, false, interval},
	} {
		var u Usage
		if u.add(test.elapsed, test.cpu, test.blocked); u.spent() != test.want || u.Stall != test.elapsed-interval {
			t.Errorf("%s: usage = %+v, want %v spent", test.name, u, test.want)
		}
	}
}

func TestBlocked(t *testing.T) {
	const sampler = "goroutine 7 [running]:\nx/hang.(*clock).tick()\n\n"
	for others, want := range map[string]bool{
		"goroutine 8 [sync.Mutex.Lock, synctest bubble 1]:\nf()\n\ngoroutine 9 [synctest.Run (durable), synctest bubble 1]:": true,
		"goroutine 8 [syscall]:\nos/signal.signal_recv()":                                                                    true,
		"goroutine 8 [syscall]:\nos.(*Process).Wait()":                                                                       false,
		"goroutine 8 [select]:\nf()\n\ngoroutine 9 [runnable]:":                                                              false,
		"goroutine 8 [GC assist wait]:":                                                                                      false,
	} {
		if got := blocked(sampler + others); got != want {
			t.Errorf("blocked(%q) = %v, want %v", others, got, want)
		}
	}
}

func TestWait_EndsDeadlockAndEndlessLoop(t *testing.T) {
	never := make(chan struct{})
	if Wait(never, interval) {
		t.Error("Wait = true for a deadlock")
	}
	var stop atomic.Bool
	done := make(chan struct{})
	go func() {
		defer close(done)
		for !stop.Load() { //nolint:revive // the endless loop
		}
	}()
	if Wait(done, interval) {
		t.Error("Wait = true for an endless loop")
	}
	stop.Store(true)
	if !Wait(done, time.Minute) {
		t.Error("Wait = false after the loop ended")
	}
}
