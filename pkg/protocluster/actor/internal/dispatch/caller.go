package dispatch

// Caller returns the job whose turn is running on the calling goroutine, or nil.
// Goroutines started during a turn are not part of it.
func (p *Pool) Caller() *Job {
	me := self()
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, w := range p.workers {
		if w.goroutine == me {
			return w.job
		}
	}
	return nil
}

// InTurn reports whether the calling goroutine is running j's turn.
func (j *Job) InTurn() bool {
	w := j.worker.Load()
	return w != nil && w.goroutine == self()
}

// Running reports whether a worker is running j's turn.
func (j *Job) Running() bool { return j.worker.Load() != nil }

// HasLongTurn reports whether any turn has been running since the previous call.
func (p *Pool) HasLongTurn() (found bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, w := range p.workers {
		turn := w.turns.Load()
		found = found || turn%2 == 1 && turn == w.turnsAtPoll // the count is odd during a turn
		w.turnsAtPoll = turn
	}
	return found
}

// Self returns a value that distinguishes the calling goroutine from all other running
// goroutines.
func Self() uintptr { return self() }
