package dispatch

import "sync/atomic"

// A worker is a goroutine that runs turns.
type worker struct {
	pool          *Pool
	localTakes    uint64        // number of times it checked the run queue
	yields        uint64        // number of times it yielded
	emptyYields   int           // consecutive yields that found no work or were skipped
	turns         atomic.Uint64 // odd during a turn
	mustCheckSlot atomic.Bool   // another worker has its slot; written with pool.mu held
	goroutine     uintptr       // its goroutine; set before the first turn, with pool.mu held
	job           *Job          // the running job; accessed only by the worker's goroutine

	// guarded by pool.mu
	index        int    // index in pool.workers
	releases     int    // outstanding calls to Yield in this turn
	turnsAtCheck uint64 // the value of turns at the last check
	turnsAtPoll  uint64 // the value of turns at the last call to HasLongTurn
	replaced     bool   // a check found it blocked and replaced it
}

const (
	// At this interval, a worker checks another processor's shard first, because that
	// processor may have no worker.
	stealEvery = 16
	// After this many consecutive yields without work, a worker yields only at this
	// interval.
	maxEmptyYields = 16
)

// serve runs turns until the pool closes or has too many workers.
func (w *worker) serve() {
	defer w.pool.goroutines.Done()
	defer w.exit() // runs even if a turn calls runtime.Goexit
	for j := w.firstJob(); j != nil; j = w.nextJob() {
		w.turns.Add(1)
		w.job = j
		j.worker.Store(w)
		j.Turn.TakeTurn()
		j.worker.CompareAndSwap(w, nil) // the job's next turn may already have started
		w.job = nil
		w.turns.Add(1)
	}
}

// firstJob is like next for a new worker.
func (w *worker) firstJob() *Job {
	p := w.pool
	p.mu.Lock()
	defer p.mu.Unlock()
	w.goroutine = self()
	p.seeking.Add(-1)
	return w.waitForJob()
}

// nextJob waits for a job. It returns nil if the worker should exit.
func (w *worker) nextJob() *Job {
	p := w.pool
	if !w.mustCheckSlot.Load() {
		if j := w.takeLocal(); j != nil {
			return j
		}
		if j := w.yieldAndTake(); j != nil {
			return j
		}
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	w.reclaimSlot()
	return w.waitForJob()
}

// takeLocal dequeues a job from the current processor's shard or, occasionally, from another.
// It returns nil if it finds none.
func (w *worker) takeLocal() *Job {
	p := w.pool
	w.localTakes++
	if w.localTakes%stealEvery == 0 {
		if j := p.shard(int(w.localTakes / stealEvery)).pop(); j != nil {
			return j
		}
	}
	return p.shard(processor()).pop()
}

// yieldAndTake yields to recently woken goroutines, which often push the next job. Their jobs
// then accumulate and no worker has to be signaled. This does not pay off while jobs
// arrive one at a time, so it is then mostly skipped. linger returns a job from the
// current processor, or nil.
func (w *worker) yieldAndTake() *Job {
	p := w.pool
	w.emptyYields++
	if w.emptyYields > maxEmptyYields && w.emptyYields%maxEmptyYields != 0 {
		return nil
	}
	p.seeking.Add(1)
	w.yields++
	p.yielder.yieldForJobs(w.yields)
	j := p.shard(processor()).pop()
	p.seeking.Add(-1)
	if j == nil {
		p.yielder.noteEmptyYield()
		return nil // seek checks all shards
	}
	w.emptyYields = 0
	if p.hasJobs() {
		p.ensureWorker()
	}
	return j
}

// waitForJob waits for a job. It returns nil if the worker should exit. The caller must hold
// p.mu.
func (w *worker) waitForJob() *Job {
	p := w.pool
	for !p.closed && p.freeSlots() >= 0 {
		if j := p.takeAny(); j != nil {
			p.wakeWorkerForQueuedJobs()
			return j
		}
		p.idle++
		p.updateCanWake()
		if p.hasJobs() { // pushed before canWake was set
			p.idle--
			p.updateCanWake()
			continue
		}
		p.wakeUp.Wait()
		p.seeking.Add(-1) // the signaler moved this worker from idle to seeking
	}
	return nil
}

// reclaimSlot reclaims the worker's slot if it was given away. The caller must hold p.mu.
func (w *worker) reclaimSlot() {
	if w.replaced || w.releases > 0 {
		w.replaced, w.releases = false, 0
		w.pool.blocked--
	}
	w.mustCheckSlot.Store(false)
}

// exit removes the worker from the pool and finds another for any queued jobs.
func (w *worker) exit() {
	p := w.pool
	p.mu.Lock()
	defer p.mu.Unlock()
	w.reclaimSlot()
	last := p.workers[len(p.workers)-1]
	p.workers[w.index], last.index = last, w.index
	p.workers = p.workers[:len(p.workers)-1]
	p.wakeWorkerForQueuedJobs()
}

// ReleaseSlot gives the slot of j's worker to another worker until resume is called. Call it
// during j's turn, before blocking.
func (j *Job) ReleaseSlot() (resume func()) {
	w := j.worker.Load()
	if w == nil {
		return func() {}
	}
	p := w.pool
	p.mu.Lock()
	defer p.mu.Unlock()
	turn := w.turns.Load()
	w.releases++
	if w.releases == 1 && !w.replaced {
		p.blocked++
		w.mustCheckSlot.Store(true)
	}
	p.wakeWorkerForQueuedJobs()
	return func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		if w.turns.Load() != turn {
			return // called by a goroutine that outlived the turn
		}
		w.releases--
		if w.releases == 0 && !w.replaced {
			p.blocked--
			p.updateCanWake()
		}
	}
}
