package dispatch

import (
	"runtime"
	"sync"
	"sync/atomic"
	"time"
)

// yielder adaptively chooses how goroutines yield. The zero value is ready to use. It is
// safe for concurrent use.
type yielder struct {
	mode      atomic.Int32 // the current mode
	measuring atomic.Bool  // every yield is being timed; written with mu held

	mu             sync.Mutex
	windowStart    time.Time     // start of the measurement window
	lost           time.Duration // time lost to CPU-bound goroutines in the window
	contendedUntil time.Time     // when to check whether the processors are still contended
}

const (
	// Jobs arrive from other processors, so yielding locally found no work. Workers call
	// runtime.Gosched, which takes longer and lets more jobs accumulate.
	yieldGlobal int32 = iota
	// Jobs arrive from goroutines that wait for replies. Callers and actors stay on the
	// same processor.
	yieldLocal
	// CPU-bound goroutines hold the processors most of the time. After 61 goroutines from
	// a local run queue, the runtime runs one from the global queue, and a CPU-bound one
	// then keeps the processor for 10 ms. Callers and actors therefore use the global
	// queue too, where many more of them get to run in between.
	contended
)

const (
	// spinCount is the number of times a caller yields before it parks.
	spinCount = 4
	// A yield that takes longer than this was delayed by a CPU-bound goroutine.
	slowYield = time.Millisecond
	// One in sampleEvery yields is timed. After a slow one, every yield is timed for the
	// duration of a window. The processors count as contended only if more than half of
	// the window was lost, because shared machines and the garbage collector cause
	// occasional delays.
	sampleEvery     = 32
	measuringWindow = 50 * time.Millisecond
	// How long the contended mode lasts before it is reevaluated.
	contendedFor = 2 * time.Second
)

// yieldUntil yields to the goroutines that produce a reply, until done returns true or the spin
// count is exhausted.
func (y *yielder) yieldUntil(done func() bool) {
	for range spinCount {
		if done() {
			return
		}
		switch y.mode.Load() {
		case contended:
			runtime.Gosched()
			return // parking is cheaper now
		case yieldGlobal:
			y.mode.CompareAndSwap(yieldGlobal, yieldLocal)
		}
		goyield()
	}
}

// yieldForJobs yields to goroutines that may push jobs. n counts the calls.
func (y *yielder) yieldForJobs(yieldCount uint64) {
	if yieldCount%sampleEvery != 0 && !y.measuring.Load() {
		y.yield()
		return
	}
	before := time.Now()
	y.yield()
	now := time.Now()
	y.record(now, now.Sub(before))
}

// record records the duration of a yield that ended at now.
func (y *yielder) record(now time.Time, took time.Duration) {
	y.mu.Lock()
	defer y.mu.Unlock()
	wasContended := y.mode.Load() == contended
	if !y.measuring.Load() {
		if wasContended && now.After(y.contendedUntil) || !wasContended && took > slowYield {
			y.windowStart, y.lost = now, 0
			y.measuring.Store(true)
		}
		return
	}
	if took > slowYield {
		y.lost += took
	}
	passed := now.Sub(y.windowStart)
	if passed < measuringWindow {
		return
	}
	y.measuring.Store(false)
	if y.lost > passed/2 {
		y.contendedUntil = now.Add(contendedFor)
		y.mode.Store(contended)
	} else if wasContended {
		y.mode.Store(yieldGlobal)
	}
}

func (y *yielder) yield() {
	if y.mode.Load() == yieldLocal {
		goyield()
	} else {
		runtime.Gosched()
	}
}

// noteEmptyYield records that a yield found no work.
func (y *yielder) noteEmptyYield() { y.mode.CompareAndSwap(yieldLocal, yieldGlobal) }
