// Package dispatch runs actors on a bounded pool of goroutines, which are called workers.
//
// The bound keeps the rest of the process responsive under load, because CPU-bound
// goroutines starve those that wait for the network. On two processors, a loopback round
// trip takes 0.1 ms when idle and 411 ms next to 16 CPU-bound goroutines.
//
// # Terms
//
//   - A job is something that the pool runs. Each actor is one.
//   - A turn is one run of a job on a worker, in which an actor handles a limited number of messages.
//   - The run queue holds the jobs that wait for a turn.
//   - A slot is the right to run turns. The pool has a fixed number of them. A worker whose turn blocks, as on a
//     database call, loses its slot to another worker, so that blocked actors can't stall the others.
//   - A processor is one of the Go runtime's GOMAXPROCS contexts for running goroutines.
//   - To yield is to let other goroutines use the processor, as runtime.Gosched does.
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

// A Pool runs jobs on its workers. An actor system has one, and calls Push whenever an idle actor gets a message. It is safe for
// concurrent use.
//
// The run queue has one shard per processor. A worker prefers the shard of the processor that it is running on, because the data
// of those jobs is in that processor's cache. One shared queue, with workers pinned to their processors, gains little for requests,
// and makes one-way messages to many actors much slower.
//
// Push is on the path of every message, so it avoids mu where it can. It relies on two atomic fields instead:
//
//   - If seeking is positive, a worker is about to look at the run queue, and will find the job.
//   - If canWake is false, all workers are busy and the watchdog is scheduled, so there is nothing more to do.
//
// In both cases Push leaves the job without waking anyone. Code that decrements seeking or sets canWake must therefore look at all
// shards afterward.
type Pool struct {
	processorIdle func() bool // reports whether the CPU has time to spare; replaced in tests

	limit   int // the number of slots, apart from those that the watchdog adds for a while; see slots
	shards  []shard
	seeking atomic.Int64 // workers that are about to look at the run queue
	canWake atomic.Bool  // whether wakeWorker would have an effect; written with mu held
	yielder              // chooses how goroutines yield, and provides the method GiveWay
	_       [64]byte     // keeps the read-mostly fields above on their own cache line

	mu         sync.Mutex
	wakeUp     sync.Cond // idle workers wait on it
	workers    []*worker // all of them, including the idle and the blocked ones
	idle       int       // workers that wait on wakeUp, and have not been signaled
	blocked    int       // workers that have lost their slot because their turn is blocked
	closed     bool
	goroutines sync.WaitGroup // counts the workers

	// The watchdog is a timer that looks for blocked turns while jobs wait for a worker. These fields are guarded by mu too.
	watchdogScheduled bool
	busyChecks        int        // consecutive checks that found no idle processor
	blockedChecks     int        // checks in the current series that found blocked turns and an idle processor
	foundBlocked      bool       // the last search for blocked turns found one
	sample            waitSample // measures how long jobs wait

	_     [64]byte        // every request reads the first fields of queue
	queue admission.Queue // decides from those waits whether the pool is overloaded
}

// A Job is an entry in the run queue. It is embedded in the value that the pool runs. Turn must be set before the first Push
// and must not change.
type Job struct {
	Turn   TurnTaker
	worker atomic.Pointer[worker] // the worker running its current turn
}

// A TurnTaker does a bounded amount of work in each turn. A job's turns overlap only if it
// is pushed again before its current turn ends.
type TurnTaker interface{ TakeTurn() }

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
	p.canWake.Store(true)

	p.queue.Length = p.queueLength
	p.queue.Lead = 1 // never expect a longer wait than jobs have really had
	p.queue.Floor = floorWait
	return p
}

// Push queues j for a turn, unless the pool is closed. Jobs pushed on one processor start
// in order, provided that a single worker takes them.
func (p *Pool) Push(j *Job) {
	p.shard(processor()).push(j)
	p.ensureWorker()
}

// shard returns the shard of processor i.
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

// ensureWorker makes sure that some worker will look at the run queue.
func (p *Pool) ensureWorker() {
	if p.seeking.Load() == 0 && p.canWake.Load() {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.wakeWorker()
	}
}

// wakeWorker finds one worker for the queued jobs. That worker wakes the next if jobs remain, so a few short jobs finish before
// a second worker has been woken. The caller must hold p.mu.
func (p *Pool) wakeWorker() {
	switch {
	case p.closed || p.seeking.Load() > 0: // no further worker is needed
	case p.idle > 0:
		p.idle--
		p.seeking.Add(1)
		p.wakeUp.Signal()
	case p.freeSlots() > 0:
		p.startWorker()
	case !p.watchdogScheduled: // every slot is in use, possibly by a turn that is blocked
		p.busyChecks = 0
		p.beginSampling()
		p.recordTurns()
		p.scheduleWatchdog()
	}
	p.updateCanWake()
}

// freeSlots returns the number of slots that no worker has. It is negative if there are too many workers, as when a blocked turn has
// ended after its worker was replaced. The caller must hold p.mu.
func (p *Pool) freeSlots() int { return p.slots() - (len(p.workers) - p.blocked) }

// updateCanWake recomputes p.canWake. It writes the field only if it changes, because every Push may read it. The caller must hold p.mu.
func (p *Pool) updateCanWake() {
	canWake := !p.closed && (p.idle > 0 || p.freeSlots() > 0 || !p.watchdogScheduled)
	if canWake != p.canWake.Load() {
		p.canWake.Store(canWake)
	}
}

// wakeWorkerForQueuedJobs updates p.canWake, and then finds a worker for any jobs that Push has left because of its old value.
// The caller must hold p.mu.
func (p *Pool) wakeWorkerForQueuedJobs() {
	p.updateCanWake()
	if p.hasJobs() {
		p.wakeWorker()
	}
}

// startWorker adds a worker, which counts as seeking until it first looks at the run queue. The caller must hold p.mu.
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
