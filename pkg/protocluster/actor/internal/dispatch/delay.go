package dispatch

import (
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/admission"
)

// floorWait is the admission.Queue.Floor of the run queue.
const floorWait = 20 * time.Millisecond

// A waitSample follows one job, to measure how long jobs wait for a worker. It reads the clock only when the watchdog runs, so a
// pool that keeps up pays nothing for it.
type waitSample struct {
	since       time.Time // when the job that it follows was last in line
	queueLength int       // the length of the queue at that time
	position    uint64    // the number of jobs that have been dequeued once that one has
}

// Queue returns the measurements of the run queue.
func (p *Pool) Queue() *admission.Queue { return &p.queue }

// queueLength returns the number of queued jobs.
func (p *Pool) queueLength() (n int) {
	for i := range p.shards {
		n += int(p.shards[i].size.Load())
	}
	return n
}

// dequeued returns the number of jobs that have been dequeued.
func (p *Pool) dequeued() (n uint64) {
	for i := range p.shards {
		n += p.shards[i].dequeued()
	}
	return n
}

// beginSampling starts measuring, because a job has found no free worker. The caller must hold p.mu.
func (p *Pool) beginSampling() {
	now := time.Now()
	p.queue.Resume(now)
	p.sampleLastJob(now)
}

// sampleLastJob points the sample at the last job in line. The caller must hold p.mu.
func (p *Pool) sampleLastJob(now time.Time) {
	length := p.queueLength()
	p.sample = waitSample{since: now, queueLength: max(length, 1), position: p.dequeued() + uint64(length)}
}

// reportSample reports the wait of the sampled job if that has been dequeued. The caller must hold p.mu.
func (p *Pool) reportSample() {
	if dequeued := p.dequeued(); dequeued >= p.sample.position {
		now := time.Now()
		p.queue.Served(now, p.sample.queueLength+int(dequeued-p.sample.position), p.sample.queueLength, now.Sub(p.sample.since))
		p.sampleLastJob(now)
	}
}
