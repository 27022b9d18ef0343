package dispatch

import (
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/admission"
)

// floorWait is the admission.Queue.Floor of the run queue.
const floorWait = 20 * time.Millisecond

// A probe measures how long jobs wait for a worker. It reads the clock only when the watchdog runs, so a
// pool that keeps up pays nothing for it.
type probe struct {
	since time.Time // when the job that it follows was last in line
	place int       // the length of the queue at that time
	turn  uint64    // the number of jobs that have been dequeued once that one has
}

// Queue returns the measurements of the run queue.
func (p *Pool) Queue() *admission.Queue { return &p.queue }

// length returns the number of queued jobs.
func (p *Pool) length() (n int) {
	for i := range p.shards {
		n += int(p.shards[i].size.Load())
	}
	return n
}

// taken returns the number of jobs that have been dequeued.
func (p *Pool) taken() (n uint64) {
	for i := range p.shards {
		n += p.shards[i].dequeued()
	}
	return n
}

// beginProbe starts measuring, because a job has found no free worker. The caller must hold p.mu.
func (p *Pool) beginProbe() {
	now := time.Now()
	p.queue.Resume(now)
	p.follow(now)
}

// follow points the probe at the last job in line. The caller must hold p.mu.
func (p *Pool) follow(now time.Time) {
	place := p.length()
	p.probe = probe{since: now, place: max(place, 1), turn: p.taken() + uint64(place)}
}

// readProbe reports the wait of the probe's job if that has been dequeued. The caller must hold p.mu.
func (p *Pool) readProbe() {
	if taken := p.taken(); taken >= p.probe.turn {
		now := time.Now()
		p.queue.Served(now, p.probe.place+int(taken-p.probe.turn), p.probe.place, now.Sub(p.probe.since))
		p.follow(now)
	}
}
