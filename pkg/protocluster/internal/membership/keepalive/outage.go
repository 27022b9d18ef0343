package keepalive

import (
	"log/slog"
	"sync"
)

// An Outage logs one warning when renewals start failing and one message when the
// failures end. It outlives any single Renewer, so that every warning gets a matching
// message. It is safe for concurrent use.
type Outage struct {
	log         *slog.Logger
	store, what string

	mu       sync.Mutex
	before   bool // a renewal has succeeded before
	failures int  // failures since the last success
	told     bool // the warning has been logged
}

// NewOutage returns an Outage whose messages are prefixed with store. The what argument
// names the entry being renewed, such as "join request".
func NewOutage(log *slog.Logger, store, what string) *Outage {
	return &Outage{log: log, store: store, what: what}
}

// Fails records a failure, and logs a warning if it is the first.
func (o *Outage) Fails(err error) {
	o.mu.Lock()
	first := !o.told
	o.told = true
	o.failures++
	o.mu.Unlock()
	if first {
		o.log.Warn(o.store+": failed to renew the "+o.what, "error", err)
	}
}

// Failed records a failure without logging it, because the caller reports it.
func (o *Outage) Failed() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.failures++
}

// Works records a success, and logs the recovery if it follows a failure.
func (o *Outage) Works() {
	if failures, when := o.end(true); failures > 0 {
		o.log.Info(o.store+": renewed the "+o.what+when, "failures", failures)
	}
}

// Over records that the entry is no longer needed, and logs that if a warning is
// outstanding.
func (o *Outage) Over() {
	if failures, _ := o.end(false); failures > 0 {
		o.log.Info(o.store+": the "+o.what+" is no longer needed", "failures", failures)
	}
}

func (o *Outage) end(works bool) (failures int, when string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.before {
		when = " again"
	}
	if failures = o.failures; !works && !o.told {
		failures = 0
	}
	o.before, o.failures, o.told = works, 0, false
	return failures, when
}
