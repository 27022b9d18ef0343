package main

import (
	"cmp"
	"errors"
	"slices"
	"sync"
	"time"
)

// margins are how long before the end of a member's lease or timeout the lab acts. If that turns out to be too late, the trial has
// tested nothing, and starts over with the next one.
var margins = []time.Duration{100 * time.Millisecond, 300 * time.Millisecond, 700 * time.Millisecond}

var errTooLate = errors.New("the lab has acted too late")

// tooLate ends the world, unless it already has the widest margin.
func (w *world) tooLate() {
	if w.margin < slices.Max(margins) {
		w.end(errTooLate)
	}
}

// timing is how long a member's promises last.
type timing struct {
	lease time.Duration // for which it serves after its last heartbeat
	wait  time.Duration // from its start to its first deposit
}

// span returns a time within which a lease runs out, and a takeover ends.
func (t timing) span() time.Duration { return max(t.lease, t.wait) + time.Second }

// habits are what the lab has observed of the member. They only choose and time the faults, and never decide a verdict.
// They are safe for concurrent use.
type habits struct {
	mu         sync.Mutex
	timing     timing
	startup    time.Duration              // the shortest time that it has needed to listen
	heartbeats []string                   // the shapes of the calls that an owner makes by itself, and not for a deposit
	timeouts   map[string][]time.Duration // for each shape, the times after which it has given up
	ofKind     map[kind][]time.Duration   // the same for each kind
}

func (h *habits) noteStartup(d time.Duration) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.startup = min(cmp.Or(h.startup, d), d)
}

func (h *habits) startupTime() time.Duration {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.startup
}

func (h *habits) noteTimeout(c call, d time.Duration) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.timeouts[c.shape] = append(h.timeouts[c.shape], d)
	h.ofKind[c.kind&all] = append(h.ofKind[c.kind&all], d)
}

// timeout returns how long the member waits for c. If c has never timed out, it goes by the most similar calls that have.
func (h *habits) timeout(c call) time.Duration {
	h.mu.Lock()
	defer h.mu.Unlock()
	timeout := cmp.Or(median(h.timeouts[c.shape]), median(h.ofKind[c.kind&all]))
	if c.kind&(read|other) != 0 {
		timeout = cmp.Or(timeout, median(h.ofKind[write]))
	}
	return cmp.Or(timeout, forever)
}

// median returns a typical sample, which a stall of the machine doesn't change, or 0 if there is none.
func median(samples []time.Duration) time.Duration {
	if len(samples) == 0 {
		return 0
	}
	return slices.Sorted(slices.Values(samples))[(len(samples)-1)/2]
}

func (h *habits) isHeartbeat(c call) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.Contains(h.heartbeats, c.shape)
}

// measured returns the member's timing. The first trial that needs it measures it, while the others wait. If that fails, so does that
// trial, and the next trial retries the measurement.
func (w *world) measured() timing {
	select {
	case w.measuring <- struct{}{}:
		defer func() { <-w.measuring }()
	case <-w.ctx.Done():
	}
	w.check(nil)
	if !w.hasMeasured {
		lease := make(chan error)
		go func() { lease <- w.observe(measureLease) }()
		w.check(cmp.Or(w.observe(measureTimeout), <-lease))
		w.hasMeasured = true
	}
	w.habits.mu.Lock()
	defer w.habits.mu.Unlock()
	return w.habits.timing
}

// measuringStory replaces the story of a trial whose member has failed while it was measured.
const measuringStory = "One member runs alone and takes a deposit, and then Consul stops answering it."

// observe plays a script in a world of its own, and judges it like a trial that tests the lease. It returns nil for a pass.
func (w *world) observe(script func(*world)) error {
	own := w.newWorld(w.ctx, w.title)
	t := trial{Stage: leaseStage, cause: own.run(script)}
	if t.judge(own.wasBusy(), false); t.outcome.Passes() {
		return nil
	}
	return t.cause
}

// measureLease cuts a member off after a heartbeat, and reads until it stops serving.
func measureLease(w *world) {
	m := w.start(nil)
	began := time.Now()
	w.deposit(d1)
	t := timing{wait: time.Since(began)}
	idle := new(trap)
	m.proxy.trap.Store(idle)
	w.awaitHeartbeat(m)
	heartbeats := without(shapes(idle.calls()), shapes(w.catch(m, d10, new(trap)).calls())...)
	w.awaitHeartbeat(m)
	w.isolate(m, all)
	began = time.Now()
	for asked := began; t.lease < serveWithin/2 && w.tryRead(m); asked = time.Now() {
		t.lease = asked.Sub(began)
		sleep(w.ctx, pollInterval)
	}
	await(w.ctx, t.span()-time.Since(began), m.proxy.timedOut.Load)
	w.habits.mu.Lock()
	defer w.habits.mu.Unlock()
	w.habits.timing, w.habits.heartbeats = t, heartbeats
}

// measureTimeout holds a deposit's write. A timeout that is much longer than a takeover is as good as none.
func measureTimeout(w *world) {
	m := w.start(nil)
	began := time.Now()
	w.deposit(d1)
	limit := max(time.Since(began), 3*time.Second) + time.Second
	w.catch(m, d10, &trap{kind: write})
	await(w.ctx, limit, m.proxy.timedOut.Load)
}

func shapes(calls []call) (list []string) {
	for _, c := range calls {
		list = append(list, c.shape)
	}
	return list
}
