package dispatch

// This file tells which job the calling goroutine is running. Package actor needs that, above all, to detect deadlocks: a request blocks an
// actor only if the handler itself makes it, and not if a goroutine that the handler has started does. Go has no goroutine-local
// storage, so each worker records the identity of its goroutine, which the function self returns.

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

// Self returns a value that distinguishes the calling goroutine from all other running
// goroutines.
func Self() uintptr { return self() }
