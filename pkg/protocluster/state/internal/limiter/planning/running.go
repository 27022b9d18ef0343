package planning

import "time"

// alreadyRunning holds the calls that are running without an offer from this planner, as after a change of leader. A call stays in the
// stored queue until its attempt has ended, so the planner would otherwise make it another offer.
type alreadyRunning struct {
	ids     map[string]bool   // according to the last RunningSet
	ended   []string          // those that have been interrupted since, which the next RunningSet may still list
	skipped map[string]*entry // those that have been taken from the queue, by ID
}

func (r *alreadyRunning) has(id string) bool { return r.ids[id] }

func (r *alreadyRunning) skip(e *entry) { r.skipped[e.ID] = e }

// NeedsRunningSet reports whether the planner depends on a [RunningSet] that will go out of date.
func (p *Planner) NeedsRunningSet() bool { return len(p.running.ids) > 0 }

// OnRunningSet reports what the members are running. The planner takes ownership of s.
func (p *Planner) OnRunningSet(now time.Time, s RunningSet) {
	r := &p.running
	r.ids = s.Running
	p.capacity.nextExpiry = now

	for _, id := range r.ended {
		delete(r.ids, id)
	}
	r.ended = nil
	for id := range p.offers {
		delete(r.ids, id)
	}

	for id := range r.skipped {
		if !r.has(id) {
			p.OnInterrupted(id)
		}
	}
}

// OnInterrupted reports that an attempt at a call has ended, and that the call may still be queued.
func (p *Planner) OnInterrupted(id string) {
	r := &p.running
	if r.has(id) {
		r.ended = append(r.ended, id)
		delete(r.ids, id)
	}
	if e := r.skipped[id]; e != nil {
		delete(r.skipped, id)
		p.queue.putBack(e)
	}
}
