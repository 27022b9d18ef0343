package dispatch

import (
	"runtime"
	"sync"
	"sync/atomic"
	"time"
)

// manner adaptively chooses how goroutines yield. The zero value is ready to use. It is
// safe for concurrent use.
type manner struct {
	now      atomic.Int32 // the current mode
	watching atomic.Bool  // every yield is being timed; written with mu held

	mu    sync.Mutex
	since time.Time     // start of the measurement window
	lost  time.Duration // time lost to CPU-bound goroutines in the window
	until time.Time     // when to check whether the processors are still contended
}

const (
	// Jobs arrive from other processors, so yielding locally found no work. Workers call
	// runtime.Gosched, which takes longer and lets more jobs accumulate.
	apart int32 = iota
	// Jobs arrive from goroutines that wait for replies. Callers and actors stay on the
	// same processor.
	together
	// CPU-bound goroutines hold the processors most of the time. After 61 goroutines from
	// a local run queue, the runtime runs one from the global queue, and a CPU-bound one
	// then keeps the processor for 10 ms. Callers and actors therefore use the global
	// queue too, where many more of them get to run in between.
	crowded
)

const (
	// patience is the number of times a caller yields before it parks.
	patience = 4
	// A yield that takes longer than this was delayed by a CPU-bound goroutine.
	long = time.Millisecond
	// One yield in every sampled is timed. After a slow one, every yield is timed for the
	// duration of a window. The processors count as contended only if more than half of
	// the window was lost, because shared machines and the garbage collector cause
	// occasional delays.
	sampled = 32
	watched = 50 * time.Millisecond
	// How long the contended mode lasts before it is reevaluated.
	crowdedFor = 2 * time.Second
)

// ask yields to the goroutines that produce a reply, until done returns true or the spin
// count is exhausted.
func (m *manner) ask(done func() bool) {
	for range patience {
		if done() {
			return
		}
		switch m.now.Load() {
		case crowded:
			runtime.Gosched()
			return // parking is cheaper now
		case apart:
			m.now.CompareAndSwap(apart, together)
		}
		goyield()
	}
}

// linger yields to goroutines that may push jobs. n counts the calls.
func (m *manner) linger(n uint64) {
	if n%sampled != 0 && !m.watching.Load() {
		m.giveWay()
		return
	}
	before := time.Now()
	m.giveWay()
	now := time.Now()
	m.judge(now, now.Sub(before))
}

// judge records the duration of a yield that ended at now.
func (m *manner) judge(now time.Time, took time.Duration) {
	m.mu.Lock()
	defer m.mu.Unlock()
	crowd := m.now.Load() == crowded
	if !m.watching.Load() {
		if crowd && now.After(m.until) || !crowd && took > long {
			m.since, m.lost = now, 0
			m.watching.Store(true)
		}
		return
	}
	if took > long {
		m.lost += took
	}
	passed := now.Sub(m.since)
	if passed < watched {
		return
	}
	m.watching.Store(false)
	if m.lost > passed/2 {
		m.until = now.Add(crowdedFor)
		m.now.Store(crowded)
	} else if crowd {
		m.now.Store(apart)
	}
}

func (m *manner) giveWay() {
	if m.now.Load() == together {
		goyield()
	} else {
		runtime.Gosched()
	}
}

// inVain records that a yield found no work.
func (m *manner) inVain() { m.now.CompareAndSwap(together, apart) }
