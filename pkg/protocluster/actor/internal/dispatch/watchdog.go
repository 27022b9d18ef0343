package dispatch

import (
	"runtime/metrics"
	"time"
)

// The watchdog keeps blocked handlers from stalling the pool. A handler may block without notice, as on a mutex or a database call,
// and its worker then occupies a slot without using the CPU. So while jobs are waiting and no worker is free, a timer does this:
//
//  1. It records which turn each worker is in, and waits for watchdogInterval.
//  2. If a processor is idle, a worker that is still in the same turn is probably blocked. It loses its slot to a new worker.
//  3. If no processor is idle, the turn may be computing, and more workers would only compete with it. The watchdog then lets
//     maxChecks further intervals pass before it replaces the worker anyway.
const (
	watchdogInterval = time.Millisecond
	maxChecks        = 20
)

// One check replaces at most as many workers as there are slots. With four slots, a burst of 4,000 turns that block would thus
// delay the jobs behind them for a second. Once surgeAfter checks in a series have found blocked turns and an idle processor,
// the pool therefore surges: it has surgeSlots more slots, until the series ends.
const (
	surgeAfter = 50
	surgeSlots = 32
)

// recordTurns records which turn each worker is in. A worker increments its counter at the start and at the end of each turn, so
// an odd value identifies a turn. The caller must hold p.mu.
func (p *Pool) recordTurns() {
	for _, w := range p.workers {
		w.turnsAtCheck = w.turns.Load()
	}
}

// scheduleWatchdog schedules a check for blocked turns. The caller must hold p.mu.
func (p *Pool) scheduleWatchdog() {
	p.watchdogScheduled = true
	time.AfterFunc(watchdogInterval, p.watchdog)
}

// watchdog performs one check, and schedules the next if jobs are still waiting for a worker. It runs on its timer's goroutine.
func (p *Pool) watchdog() {
	hasIdleProcessor := p.processorIdle()

	p.mu.Lock()
	defer p.mu.Unlock()
	p.watchdogScheduled = false
	p.updateCanWake()
	p.reportSample() // the same timer measures how long jobs wait

	if !p.hasJobs() || p.closed || p.idle > 0 {
		p.endSurge()
		return
	}

	if hasIdleProcessor || p.busyChecks >= maxChecks {
		p.replaceBlockedWorkers(hasIdleProcessor)
	} else {
		// The recorded turns stay as they are, so that a worker is replaced only if it has been in one turn for all of these checks.
		p.endSurge()
		p.busyChecks++
	}
	p.scheduleWatchdog()
	p.updateCanWake()
}

// replaceBlockedWorkers replaces the workers that are still in their recorded turns, continues or ends the series that leads to
// a surge, and records the current turns. The caller must hold p.mu.
func (p *Pool) replaceBlockedWorkers(hasIdleProcessor bool) {
	p.busyChecks = 0
	blockedBefore := p.blocked
	for _, w := range p.workers {
		p.replaceIfBlocked(w)
	}
	found := p.blocked > blockedBefore

	// It takes two checks in a row without a blocked turn to end the series. After one, the replacements may merely have begun their
	// turns too late to be recorded.
	switch {
	case hasIdleProcessor && found:
		p.blockedChecks++
		p.wakeWorker() // a surge may have added slots
	case !hasIdleProcessor, !p.foundBlocked:
		p.endSurge()
	}
	p.foundBlocked = found
	p.recordTurns()
}

// replaceIfBlocked gives w's slot to another worker if w is still in the recorded turn. The caller
// must hold p.mu.
func (p *Pool) replaceIfBlocked(w *worker) {
	wasInTurn := w.turnsAtCheck%2 == 1
	if !wasInTurn || w.lostSlot() {
		return
	}

	// The worker ends its turn without the lock, and then reads mustCheckSlot. Setting that first ensures that a worker can't be
	// replaced without noticing it.
	w.mustCheckSlot.Store(true)
	if w.turns.Load() != w.turnsAtCheck {
		return
	}

	w.replaced = true
	p.blocked++
	if p.freeSlots() > 0 {
		p.startWorker()
	}
}

// slots returns the number of turns that may run at once. The caller must hold p.mu.
func (p *Pool) slots() int {
	if p.blockedChecks >= surgeAfter {
		return p.limit + surgeSlots
	}
	return p.limit
}

// endSurge ends the series of checks that have found blocked turns, and takes away any slots that it has added. The caller must
// hold p.mu.
func (p *Pool) endSurge() {
	surging := p.blockedChecks >= surgeAfter
	p.blockedChecks = 0
	if !surging {
		return
	}

	// There may now be more workers than slots. Make each worker check that, and exit if so: a busy one after its turn, and an idle one
	// as soon as it has been woken.
	for _, w := range p.workers {
		w.mustCheckSlot.Store(true)
	}
	p.seeking.Add(int64(p.idle))
	p.idle = 0
	p.wakeUp.Broadcast()
	p.updateCanWake()
}

// processorIdle reports whether there are no more runnable goroutines, including the
// caller, than processors.
//
// In a synctest bubble it returns true. Time advances there only while every goroutine is blocked,
// so no turn can be CPU-bound, and the scheduler's counts would make tests depend on the machine.
func processorIdle() bool {
	if now := time.Now(); now == now.Round(0) { //nolint:staticcheck // only a bubble's clock has no monotonic reading
		return true
	}

	sample := []metrics.Sample{
		{Name: "/sched/goroutines/runnable:goroutines"},
		{Name: "/sched/goroutines/running:goroutines"},
		{Name: "/sched/gomaxprocs:threads"},
	}
	metrics.Read(sample)
	runnable, running, processors := sample[0].Value.Uint64(), sample[1].Value.Uint64(), sample[2].Value.Uint64()
	return runnable+running <= processors
}

// HasLongTurn reports whether any worker has been in the same turn since the previous call. Package actor calls it periodically,
// to learn cheaply whether a handler may be stuck.
func (p *Pool) HasLongTurn() (found bool) {
	p.mu.Lock()
	defer p.mu.Unlock()

	for _, w := range p.workers {
		turns := w.turns.Load() // incremented at the start and at the end of each turn
		inTurn := turns%2 == 1
		if inTurn && turns == w.turnsAtPoll {
			found = true
		}
		w.turnsAtPoll = turns
	}
	return found
}
