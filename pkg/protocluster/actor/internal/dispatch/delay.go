package dispatch

import (
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/admission"
)

// A waitSample measures how long jobs wait for a worker. The pool reports that to an admission.Queue, which uses it to reject
// requests that would wait past their deadlines.
//
// Timing every job would be too slow, so the pool follows one job at a time, and only while all workers are busy:
//
//  1. It picks the last job in the run queue. If 1,000 jobs have been dequeued so far and 50 are queued, that is job number 1,050.
//  2. The watchdog, a timer that fires every millisecond while jobs are waiting, checks whether 1,050 jobs have been dequeued.
//  3. Once they have, it reports the time since step 1, and picks the next job.
//
// The result is an estimate, because the run queue's shards are not served in one strict order.
type waitSample struct {
	since       time.Time // when the job was picked
	queueLength int       // the length of the run queue at that time; at least 1
	position    uint64    // the job's number, which is the total of dequeued jobs once its wait is over
}

// beginSampling starts measuring, because a job has found no free worker. The caller must hold p.mu.
func (p *Pool) beginSampling() {
	now := time.Now()
	p.queue.Resume(now)
	p.sampleLastJob(now)
}

// sampleLastJob picks the last job in the run queue as the next one to follow. The caller must hold p.mu.
func (p *Pool) sampleLastJob(now time.Time) {
	length := p.queueLength()
	p.sample = waitSample{since: now, queueLength: max(length, 1), position: p.dequeued() + uint64(length)}
}

// reportSample reports the wait of the sampled job, if that is over, and then picks the next job. The watchdog calls it with p.mu held.
func (p *Pool) reportSample() {
	dequeued := p.dequeued()
	if dequeued < p.sample.position {
		return
	}

	now := time.Now()
	served := p.sample.queueLength + int(dequeued-p.sample.position) // all jobs that have been dequeued since the job was picked
	p.queue.Served(now, served, p.sample.queueLength, now.Sub(p.sample.since))
	p.sampleLastJob(now)
}

// floorWait is roughly the wait to which admission control reduces the run queue under sustained overload.
const floorWait = 20 * time.Millisecond

// Queue returns the admission control of the run queue, which package actor asks whether to accept a request.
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
