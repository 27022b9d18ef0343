package dispatch

import "sync/atomic"

// A worker is a goroutine that takes jobs from the pool's run queue, and runs one turn of each. The pool starts workers on demand.
//
// After a turn, it looks for the next job in three ways, from the cheapest to the most expensive:
//
//  1. takeLocal takes one from the shard of the run queue that belongs to its processor.
//  2. yieldAndTake lets other goroutines run, which often push a job, and tries that shard again.
//  3. waitForJob locks the pool, searches all shards, and sleeps if they are empty.
//
// A worker needs one of the pool's slots. It loses its slot while its turn is blocked, either because the turn says so with
// Job.ReleaseSlot, or because the pool's watchdog notices. If all slots are taken when that turn ends, the worker exits.
type worker struct {
	pool          *Pool
	localTakes    uint64        // number of calls of takeLocal
	yields        uint64        // number of times that yieldAndTake has yielded
	emptyYields   int           // consecutive calls of yieldAndTake that have returned no job
	turns         atomic.Uint64 // incremented at the start and at the end of each turn, and so odd during one
	mustCheckSlot atomic.Bool   // it may have lost its slot, so it must skip to step 3; written with pool.mu held
	goroutine     uintptr       // identifies its goroutine; set before the first turn, with pool.mu held
	job           *Job          // the running job; accessed only by the worker's goroutine

	// The remaining fields are guarded by pool.mu.
	index        int    // index in pool.workers
	releases     int    // calls of Job.ReleaseSlot in this turn that have not been resumed
	replaced     bool   // the watchdog has found this turn blocked, and has given the slot to another worker
	turnsAtCheck uint64 // the value of turns that the watchdog has recorded
	turnsAtPoll  uint64 // the value of turns at the last call of Pool.HasLongTurn
}

const (
	// Once in stealEvery calls, takeLocal first tries another processor's shard, because that processor may have no worker.
	stealEvery = 16

	// After maxEmptyYields consecutive calls without a job, yieldAndTake yields only once in that many calls.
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

		j.worker.CompareAndSwap(w, nil) // the job's next turn may already have started on another worker
		w.job = nil
		w.turns.Add(1)
	}
}

// firstJob is like nextJob for a worker that has just been started.
func (w *worker) firstJob() *Job {
	p := w.pool
	p.mu.Lock()
	defer p.mu.Unlock()
	w.goroutine = self()
	p.seeking.Add(-1) // startWorker has counted it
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

// takeLocal dequeues a job from the current processor's shard or, occasionally, from each of the other shards in rotation.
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

// yieldAndTake yields, and then returns a job from the current processor's shard, or nil.
//
// The last turn has often woken goroutines by replying to them, and they are about to push the next jobs. Letting them run first is
// cheaper than going to sleep and being woken. That doesn't pay off while jobs arrive one at a time, so it is then mostly skipped.
func (w *worker) yieldAndTake() *Job {
	p := w.pool
	w.emptyYields++
	if w.emptyYields > maxEmptyYields && w.emptyYields%maxEmptyYields != 0 {
		return nil
	}

	// While this worker counts as seeking, Push wakes no other worker.
	p.seeking.Add(1)
	w.yields++
	p.yieldForJobs(w.yields)
	j := p.shard(processor()).pop()
	p.seeking.Add(-1)

	if j == nil {
		p.noteEmptyYield()
		return nil // waitForJob will search all shards
	}
	w.emptyYields = 0

	// Any other jobs that were pushed in that time have no worker yet, and j's turn might block until one of them has run.
	if p.hasJobs() {
		p.ensureWorker()
	}
	return j
}

// waitForJob takes a job from any shard, and sleeps until there is one. It returns nil if the worker should exit, because the pool is
// closed or has more workers than slots. The caller must hold p.mu.
func (w *worker) waitForJob() *Job {
	p := w.pool
	for !p.closed && p.freeSlots() >= 0 {
		if j := p.takeAny(); j != nil {
			p.wakeWorkerForQueuedJobs()
			return j
		}

		// Announce that this worker can be woken, and then look once more: a Push just before the announcement has woken no worker.
		p.idle++
		p.updateCanWake()
		if p.hasJobs() {
			p.idle--
			p.updateCanWake()
			continue
		}

		p.wakeUp.Wait()
		p.seeking.Add(-1) // the goroutine that woke this worker has counted it as seeking instead of idle
	}
	return nil
}

// lostSlot reports whether the pool counts the worker as blocked. The caller must hold p.mu.
func (w *worker) lostSlot() bool { return w.replaced || w.releases > 0 }

// reclaimSlot makes a worker whose turn has ended count toward the slots again, which may leave the pool with too many workers.
// The caller must hold p.mu.
func (w *worker) reclaimSlot() {
	if w.lostSlot() {
		w.replaced = false
		w.releases = 0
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

	// Move the last worker of the list into this one's place.
	last := p.workers[len(p.workers)-1]
	last.index = w.index
	p.workers[w.index] = last
	p.workers = p.workers[:len(p.workers)-1]
	p.wakeWorkerForQueuedJobs()
}

// ReleaseSlot lets another worker use the slot of j's worker, until resume is called. A turn calls it before it blocks, which
// spares the other jobs the wait for the watchdog. Calls may be nested. Outside a turn, it does nothing.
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
	if w.releases == 1 && !w.replaced { // it had a slot until now
		p.blocked++
		w.mustCheckSlot.Store(true)
	}
	p.wakeWorkerForQueuedJobs()

	return func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		if w.turns.Load() != turn {
			return // the caller is a goroutine that has outlived the turn, and the worker has already reclaimed its slot
		}

		w.releases--
		if w.releases == 0 && !w.replaced {
			p.blocked--
			p.updateCanWake()
		}
	}
}
