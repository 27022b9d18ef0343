// Package dispatch runs jobs on a bounded pool of workers. A job runs in turns, each of
// which does a limited amount of work. The pool limits how many turns run at once. A
// blocked turn does not count, and a spare worker takes its slot.
//
// The limit keeps the rest of the process responsive under load, because CPU-bound
// goroutines starve those that wait for the network. On two processors, a loopback round
// trip takes 0.1 ms when idle and 411 ms next to 16 CPU-bound goroutines.
//
// Start reading at pool.go and worker.go. shard.go implements the run queue, yield.go
// chooses how goroutines yield, watchdog.go detects blocked turns, delay.go measures how long
// jobs wait, and caller.go identifies the current job.
package dispatch

import (
	"runtime"
	"sync"
	"sync/atomic"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/admission"
)

// A Job is embedded in a value that the pool runs. Turn must be set before the first Push
// and must not change.
type Job struct {
	Turn   TurnTaker
	worker atomic.Pointer[worker] // the worker running its current turn
}

// A TurnTaker does a bounded amount of work in each turn. A job's turns overlap only if it
// is pushed again before its current turn ends.
type TurnTaker interface{ TakeTurn() }

// A Pool is a set of workers. It is safe for concurrent use.
//
// The run queue has one shard per processor. A worker prefers the shard of the processor
// it is running on, where the job and its data are in the cache. It checks the other
// shards only when yielding brings no work. One shared queue, with workers pinned to
// their processors, gains little for asks and makes tells to many actors much slower.
//
// Push locks mu only if no worker is about to check the queue (seeking) and one can be
// woken or started (canWake). Therefore, code that decrements seeking or sets canWake must
// check all shards afterward.
type Pool struct {
	processorIdle func() bool // replaced in tests

	limit   int
	shards  []shard
	seeking atomic.Int64 // workers that are about to check the run queue
	canWake atomic.Bool  // whether wakeWorker would have an effect; written with mu held
	yielder yielder
	_       [64]byte // keeps the read-mostly fields above on their own cache line

	mu                sync.Mutex
	wakeUp            sync.Cond // signaled when a job is pushed or the pool closes
	idle              int       // waiting workers that have not been signaled
	blocked           int       // workers whose turn is blocked
	workers           []*worker
	watchdogScheduled bool // a check for blocked turns is scheduled
	busyChecks        int  // consecutive checks that found no idle processor
	blockedChecks     int  // checks in a row that found blocked turns
	foundBlocked      bool // the last check found a blocked turn
	closed            bool
	goroutines        sync.WaitGroup
	sample            waitSample

	_     [64]byte // every request reads the queue's first fields
	queue admission.Queue
}

// maxShards limits the number of shards that an idle worker has to scan.
const maxShards = 32

// New returns a pool that runs at most limit jobs at once. Zero means twice GOMAXPROCS.
// Workers start on demand and stop at Close.
func New(limit int) *Pool {
	processors := runtime.GOMAXPROCS(0)
	if limit <= 0 {
		limit = 2 * processors
	}
	p := &Pool{processorIdle: processorIdle, limit: limit, shards: make([]shard, min(processors, maxShards))}
	p.wakeUp.L = &p.mu
	p.queue.Length = p.queueLength
	p.queue.Lead = 1
	p.queue.Floor = floorWait
	p.canWake.Store(true)
	return p
}

// Push queues j for a turn, unless the pool is closed. Jobs pushed on one processor start
// in order, provided that a single worker takes them.
func (p *Pool) Push(j *Job) {
	p.shard(processor()).push(j)
	p.ensureWorker()
}

// GiveWay yields a few times, or until done returns true. A goroutine that has pushed a
// job calls it before waiting for the result. The job usually finishes in the meantime,
// which avoids parking and waking the goroutine.
func (p *Pool) GiveWay(done func() bool) { p.yielder.yieldUntil(done) }

func (p *Pool) shard(i int) *shard { return &p.shards[i%len(p.shards)] }

// hasJobs reports whether any job is queued.
func (p *Pool) hasJobs() bool {
	for i := range p.shards {
		if !p.shards[i].empty() {
			return true
		}
	}
	return false
}

// takeAny dequeues a job, preferring the current processor's shard. It returns nil if there
// is none.
func (p *Pool) takeAny() *Job {
	here := processor()
	for i := range p.shards {
		if j := p.shard(here + i).pop(); j != nil {
			return j
		}
	}
	return nil
}

// ensureWorker wakes or starts a worker if one is needed.
func (p *Pool) ensureWorker() {
	if p.seeking.Load() == 0 && p.canWake.Load() {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.wakeWorker()
	}
}

// wakeWorker wakes or starts one worker, which wakes the next if jobs remain. Short jobs thus
// finish before a second worker wakes. The caller must hold p.mu.
func (p *Pool) wakeWorker() {
	switch {
	case p.closed || p.seeking.Load() > 0:
	case p.idle > 0:
		p.idle--
		p.seeking.Add(1)
		p.wakeUp.Signal()
	case p.freeSlots() > 0:
		p.startWorker()
	case !p.watchdogScheduled:
		p.busyChecks = 0
		p.beginSampling()
		p.recordTurns()
		p.scheduleWatchdog()
	}
	p.updateCanWake()
}

// freeSlots returns the number of free slots, which is negative if too many workers are
// running. The caller must hold p.mu.
func (p *Pool) freeSlots() int { return p.slots() - (len(p.workers) - p.blocked) }

// updateCanWake recomputes p.canWake. The caller must hold p.mu.
func (p *Pool) updateCanWake() {
	canWake := !p.closed && (p.idle > 0 || p.freeSlots() > 0 || !p.watchdogScheduled)
	if canWake != p.canWake.Load() {
		p.canWake.Store(canWake)
	}
}

// wakeWorkerForQueuedJobs calls updateCanWake and then finds a worker for any queued jobs. The caller must
// hold p.mu.
func (p *Pool) wakeWorkerForQueuedJobs() {
	p.updateCanWake()
	if p.hasJobs() {
		p.wakeWorker()
	}
}

func (p *Pool) startWorker() {
	w := &worker{pool: p, index: len(p.workers)}
	p.workers = append(p.workers, w)
	p.seeking.Add(1)
	p.goroutines.Add(1)
	go w.serve()
}

// Close stops each worker after its current turn and drops the queued jobs. The returned
// channel is closed when all workers have exited.
func (p *Pool) Close() (gone <-chan struct{}) {
	p.mu.Lock()
	p.closed = true
	for i := range p.shards {
		p.shards[i].close()
	}
	p.updateCanWake()
	p.wakeUp.Broadcast()
	p.mu.Unlock()
	done := make(chan struct{})
	go func() { // exits with the last worker
		p.goroutines.Wait()
		close(done)
	}()
	return done
}
