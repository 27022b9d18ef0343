package dispatch

import (
	"runtime"
	"sync"
	"sync/atomic"
	"time"
)

// A yielder chooses how the pool's goroutines yield. Two kinds of goroutines do so, because it is cheaper than sleeping and being
// woken: a caller that waits for an actor's reply (GiveWay), and a worker that waits for a job (yieldForJobs).
//
// The Go runtime offers two ways to yield, and which is faster depends on the load:
//
//   - goyield puts the goroutine on its own processor's run queue. It soon continues there, with its data still in the cache.
//   - runtime.Gosched puts it on the runtime's global run queue. That takes longer, and it may continue on any processor.
//
// The yielder's mode records which kind of load it has seen last. The zero value is ready to use. It is safe for concurrent use.
type yielder struct {
	mode      atomic.Int32 // yieldGlobal, yieldLocal or contended
	measuring atomic.Bool  // a measuring window is open, in which every yield of a worker is timed; written with mu held

	mu             sync.Mutex
	windowStart    time.Time     // when the measuring window was opened
	lost           time.Duration // total duration of the slow yields in the window
	contendedUntil time.Time     // when to measure whether the processors are still contended
}

// Values of yielder.mode.
const (
	// In yieldGlobal, jobs come from other processors, so a worker's local yield has found no job. Workers call runtime.Gosched,
	// which gives the jobs more time to accumulate. The mode lasts until a caller waits for a reply.
	yieldGlobal int32 = iota

	// In yieldLocal, jobs come from callers that wait for replies. Callers and workers call goyield, and so take turns on one
	// processor. The mode lasts until a worker's yield finds no job.
	yieldLocal

	// In contended, CPU-bound goroutines occupy the processors most of the time. After 61 goroutines from a processor's run queue,
	// the runtime runs one from the global queue, and a CPU-bound one then keeps the processor for 10 ms. Callers and workers
	// therefore call runtime.Gosched, because many more of them get to run in between if they are on the global queue too.
	contended
)

const (
	spinCount = 4 // the most times that a caller yields before it goes to sleep

	// These detect contended processors; see record.
	sampleEvery     = 32               // outside a measuring window, a worker times one in this many yields
	slowYield       = time.Millisecond // a longer yield was probably delayed by a CPU-bound goroutine
	measuringWindow = 50 * time.Millisecond
	contendedFor    = 2 * time.Second // how long the contended mode lasts before it is measured again
)

// GiveWay yields until done returns true, but at most spinCount times. A goroutine that has pushed a job calls it before it waits for
// the reply. The job usually finishes in the meantime, so the goroutine need not sleep and be woken.
func (y *yielder) GiveWay(done func() bool) {
	for range spinCount {
		if done() {
			return
		}
		switch y.mode.Load() {
		case contended:
			runtime.Gosched()
			return // in this mode, sleeping is cheaper than yielding again
		case yieldGlobal:
			y.mode.CompareAndSwap(yieldGlobal, yieldLocal)
		}
		goyield()
	}
}

// yieldForJobs is called by a worker that has no job. It yields once, and sometimes times that. yieldCount is the number of the
// worker's calls so far.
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

// yield makes a worker yield in the way that suits the mode.
func (y *yielder) yield() {
	if y.mode.Load() == yieldLocal {
		goyield()
	} else {
		runtime.Gosched()
	}
}

// noteEmptyYield records that a worker has found no job after yielding.
func (y *yielder) noteEmptyYield() { y.mode.CompareAndSwap(yieldLocal, yieldGlobal) }

// record takes the duration of a yield that ended at now, and decides whether the processors are contended.
//
// One slow yield proves nothing, because the garbage collector or a shared machine can cause it. It only opens a measuring window.
// The processors count as contended if slow yields then take up more than half of the window.
func (y *yielder) record(now time.Time, took time.Duration) {
	y.mu.Lock()
	defer y.mu.Unlock()
	wasContended := y.mode.Load() == contended

	// Open a window if the mode may have to change.
	if !y.measuring.Load() {
		mayHaveBegun := !wasContended && took > slowYield
		mayHaveEnded := wasContended && now.After(y.contendedUntil)
		if mayHaveBegun || mayHaveEnded {
			y.windowStart = now
			y.lost = 0
			y.measuring.Store(true)
		}
		return
	}

	if took > slowYield {
		y.lost += took
	}
	elapsed := now.Sub(y.windowStart)
	if elapsed < measuringWindow {
		return
	}

	// Close the window, and choose the mode.
	y.measuring.Store(false)
	if y.lost > elapsed/2 {
		y.contendedUntil = now.Add(contendedFor)
		y.mode.Store(contended)
	} else if wasContended {
		y.mode.Store(yieldGlobal)
	}
}
