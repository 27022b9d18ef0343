package dispatch

import (
	"runtime/metrics"
	"time"
)

// Parameters for detecting blocked turns. When jobs are waiting and no worker is free,
// the pool checks again after a short interval. A worker that is still in the same turn
// is replaced by a spare one. That happens immediately if a processor is idle, and
// otherwise, since the turn may be CPU-bound, after a number of checks.
const (
	watchdogInterval = time.Millisecond
	maxChecks        = 20
)

// One run of the watchdog replaces at most as many workers as there are slots, so other jobs would wait long behind a burst
// of turns that block. Once surgeAfter runs in a row have found blocked turns and an idle processor,
// the pool therefore has surgeSlots more slots, for as long as that continues.
const (
	surgeAfter = 50
	surgeSlots = 32
)

// recordTurns records each worker's current turn. The caller must hold p.mu.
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

// watchdog replaces workers whose turns are blocked while jobs are waiting.
func (p *Pool) watchdog() {
	hasIdleProcessor := p.processorIdle()
	p.mu.Lock()
	defer p.mu.Unlock()
	p.watchdogScheduled = false
	p.updateCanWake()
	p.reportSample()
	if !p.hasJobs() || p.closed || p.idle > 0 {
		p.endSurge()
		return
	}
	if !hasIdleProcessor && p.busyChecks < maxChecks {
		p.endSurge()
		p.busyChecks++ // keep the recorded turns, so that only workers stuck throughout are replaced
	} else {
		p.busyChecks = 0
		blockedBefore := p.blocked
		for _, w := range p.workers {
			p.replaceIfBlocked(w)
		}
		found := p.blocked > blockedBefore
		if hasIdleProcessor && found {
			p.blockedChecks++
			p.wakeWorker()
		} else if !hasIdleProcessor || !p.foundBlocked { // a replacement may have started its turn after the last recordTurns
			p.endSurge()
		}
		p.foundBlocked = found
		p.recordTurns()
	}
	p.scheduleWatchdog()
	p.updateCanWake()
}

// slots returns the number of turns that may run at once. The caller must hold p.mu.
func (p *Pool) slots() int {
	if p.blockedChecks >= surgeAfter {
		return p.limit + surgeSlots
	}
	return p.limit
}

// endSurge takes any added slots away again. The caller must hold p.mu.
func (p *Pool) endSurge() {
	surging := p.blockedChecks >= surgeAfter
	p.blockedChecks = 0
	if surging {
		for _, w := range p.workers {
			w.mustCheckSlot.Store(true) // after its turn, it exits if there are too many
		}
		p.seeking.Add(int64(p.idle)) // so does an idle one, once it is woken
		p.idle = 0
		p.wakeUp.Broadcast()
		p.updateCanWake()
	}
}

// replaceIfBlocked gives w's slot to another worker if w is still in the recorded turn. The caller
// must hold p.mu.
func (p *Pool) replaceIfBlocked(w *worker) {
	if w.turnsAtCheck%2 == 0 || w.releases > 0 || w.replaced { // it was between turns, or has already lost its slot
		return
	}
	w.mustCheckSlot.Store(true) // w checks this when its turn ends
	if w.turns.Load() != w.turnsAtCheck {
		return
	}
	w.replaced = true
	p.blocked++
	if p.freeSlots() > 0 {
		p.startWorker()
	}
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
	return sample[0].Value.Uint64()+sample[1].Value.Uint64() <= sample[2].Value.Uint64()
}
