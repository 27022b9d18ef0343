package dispatch

import "sync/atomic"

// A worker is a goroutine that runs turns.
type worker struct {
	pool      *Pool
	looks     uint64        // number of times it checked the run queue
	lingers   uint64        // number of times it yielded
	missed    int           // consecutive yields that found no work or were skipped
	turns     atomic.Uint64 // odd during a turn
	displaced atomic.Bool   // another worker has its slot; written with pool.mu held
	self      uintptr       // its goroutine; set before the first turn, with pool.mu held
	job       *Job          // the running job; accessed only by the worker's goroutine

	// guarded by pool.mu
	index  int    // index in pool.workers
	yields int    // outstanding calls to Yield in this turn
	seen   uint64 // the value of turns at the last check
	polled uint64 // the value of turns at the last call to HasLongTurn
	stuck  bool   // a check found it blocked and replaced it
}

const (
	// At this interval, a worker checks another processor's shard first, because that
	// processor may have no worker.
	stealEvery = 16
	// After this many consecutive yields without work, a worker yields only at this
	// interval.
	maxMisses = 16
)

// serve runs turns until the pool closes or has too many workers.
func (w *worker) serve() {
	defer w.pool.running.Done()
	defer w.leave() // runs even if a turn calls runtime.Goexit
	for j := w.first(); j != nil; j = w.next() {
		w.turns.Add(1)
		w.job = j
		j.worker.Store(w)
		j.Turn.TakeTurn()
		j.worker.CompareAndSwap(w, nil) // the job's next turn may already have started
		w.job = nil
		w.turns.Add(1)
	}
}

// first is like next for a new worker.
func (w *worker) first() *Job {
	p := w.pool
	p.mu.Lock()
	defer p.mu.Unlock()
	w.self = self()
	p.seeking.Add(-1)
	return w.seek()
}

// next waits for a job. It returns nil if the worker should exit.
func (w *worker) next() *Job {
	p := w.pool
	if !w.displaced.Load() {
		if j := w.look(); j != nil {
			return j
		}
		if j := w.linger(); j != nil {
			return j
		}
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	w.reclaim()
	return w.seek()
}

// look dequeues a job from the current processor's shard or, occasionally, from another.
// It returns nil if it finds none.
func (w *worker) look() *Job {
	p := w.pool
	w.looks++
	if w.looks%stealEvery == 0 {
		if j := p.shard(int(w.looks / stealEvery)).pop(); j != nil {
			return j
		}
	}
	return p.shard(processor()).pop()
}

// linger yields to recently woken goroutines, which often push the next job. Their jobs
// then accumulate and no worker has to be signaled. This does not pay off while jobs
// arrive one at a time, so it is then mostly skipped. linger returns a job from the
// current processor, or nil.
func (w *worker) linger() *Job {
	p := w.pool
	w.missed++
	if w.missed > maxMisses && w.missed%maxMisses != 0 {
		return nil
	}
	p.seeking.Add(1)
	w.lingers++
	p.yielder.linger(w.lingers)
	j := p.shard(processor()).pop()
	p.seeking.Add(-1)
	if j == nil {
		p.yielder.missed()
		return nil // seek checks all shards
	}
	w.missed = 0
	if p.hasJobs() {
		p.ensureWorker()
	}
	return j
}

// seek waits for a job. It returns nil if the worker should exit. The caller must hold
// p.mu.
func (w *worker) seek() *Job {
	p := w.pool
	for !p.closed && p.freeSlots() >= 0 {
		if j := p.take(); j != nil {
			p.reschedule()
			return j
		}
		p.idle++
		p.updateCanWake()
		if p.hasJobs() { // pushed before canWake was set
			p.idle--
			p.updateCanWake()
			continue
		}
		p.work.Wait()
		p.seeking.Add(-1) // the signaler moved this worker from idle to seeking
	}
	return nil
}

// reclaim reclaims the worker's slot if it was given away. The caller must hold p.mu.
func (w *worker) reclaim() {
	if w.stuck || w.yields > 0 {
		w.stuck, w.yields = false, 0
		w.pool.blocked--
	}
	w.displaced.Store(false)
}

// leave removes the worker from the pool and finds another for any queued jobs.
func (w *worker) leave() {
	p := w.pool
	p.mu.Lock()
	defer p.mu.Unlock()
	w.reclaim()
	last := p.workers[len(p.workers)-1]
	p.workers[w.index], last.index = last, w.index
	p.workers = p.workers[:len(p.workers)-1]
	p.reschedule()
}

// Yield gives the slot of j's worker to another worker until resume is called. Call it
// during j's turn, before blocking.
func (j *Job) Yield() (resume func()) {
	w := j.worker.Load()
	if w == nil {
		return func() {}
	}
	p := w.pool
	p.mu.Lock()
	defer p.mu.Unlock()
	turn := w.turns.Load()
	w.yields++
	if w.yields == 1 && !w.stuck {
		p.blocked++
		w.displaced.Store(true)
	}
	p.reschedule()
	return func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		if w.turns.Load() != turn {
			return // called by a goroutine that outlived the turn
		}
		w.yields--
		if w.yields == 0 && !w.stuck {
			p.blocked--
			p.updateCanWake()
		}
	}
}
