package main

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/internal/trace"
)

// A fault is what happens to one call. The zero value holds the request until a script releases it.
type fault struct {
	response bool // hold the response instead of the request
	hangUp   bool // also break the member's connection
	late     bool // it arrives while it still matters, which for a member that waits is just before its timeout at the latest

	// These are for the sweep.
	name, story  string // the story has a verb for the call
	writesOnly   bool   // for any other call, it is the same as another fault
	releasedLast bool   // the call continues only after the members have recovered
}

// The faults that the contract allows for one call. The member learns of a loss from silence or from a broken connection.
var (
	lostAnswer  = fault{name: "lost-answer", response: true, story: "%s reaches Consul, but the answer is lost."}
	lateRequest = fault{name: "late-request", late: true, story: "%s reaches Consul late."}
	lateAnswer  = fault{name: "late-answer", response: true, late: true, story: "%s gets its answer late."}
	lostRequest = fault{
		name: "lost-request", hangUp: true, releasedLast: true, story: "%s fails, and reaches Consul only at the very end.",
	}
	brokenAnswer = fault{
		name: "broken-answer", response: true, hangUp: true, writesOnly: true, story: "%s reaches Consul, but the connection then breaks.",
	}
	strayRequest = fault{
		name: "stray-request", hangUp: true, late: true, writesOnly: true, story: "%s fails, but reaches Consul a little later.",
	}
)

// A trap applies a fault to one of a member's next calls. The call outlives its connection, as it can in a real network.
// The zero value catches nothing, and only collects the calls that it sees.
type trap struct {
	fault

	kind        kind
	shape       string // "" for any
	skip        int    // matching calls to let pass first
	exceptLocks bool   // let requests for a lock pass

	victim   atomic.Pointer[member] // whose call it has taken
	taken    atomic.Bool            // a call has matched
	caught   atomic.Bool            // that call, or its response, is being held or has been
	released atomic.Bool
	replied  atomic.Bool               // the member has answered the deposit that was sent into the trap
	done     atomic.Bool               // the proxy has finished with the call
	due      atomic.Pointer[time.Time] // when it releases itself; nil if it doesn't

	mu   sync.Mutex // also guards skip
	seen []call
}

// takes reports whether c is the one call that t is waiting for.
func (t *trap) takes(c call) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.seen = append(t.seen, c)
	if t.kind&c.kind == 0 || t.shape != "" && t.shape != c.shape || t.exceptLocks && c.locks {
		return false
	}
	t.skip--
	return t.skip < 0 && !t.taken.Swap(true)
}

func (t *trap) calls() []call {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.Clone(t.seen)
}

// opensWithin reports whether t has been released, or will release itself within d.
func (t *trap) opensWithin(d time.Duration) bool {
	due := t.due.Load()
	return t.released.Load() || due != nil && time.Until(*due) <= d
}

// disarm removes the trap of m, and records if it has found nothing to catch.
func (w *world) disarm(m *member) {
	if t := m.proxy.trap.Swap(nil); t != nil && !t.taken.Load() {
		w.missed = true
	}
	w.check(nil)
}

// catch sets a trap and sends m a deposit. It waits a while for the trap to spring, and returns it.
func (w *world) catch(m *member, d request, t *trap) *trap {
	w.catchWithin(w.ctx, m, d, t)
	return t
}

// catchWithin is like catch, but the client gives up on the deposit when ctx is done.
func (w *world) catchWithin(ctx context.Context, m *member, d request, t *trap) {
	m.proxy.trap.Store(t)
	w.noteSending(m, d)
	w.tasks.Go(func() {
		if m.ask(ctx, d) && t.kind != 0 && !t.taken.Load() {
			sleep(ctx, time.Second) // it may save the deposit after its reply
		}
		t.replied.Store(true)
	})
	await(w.ctx, longWait, func() bool { return t.caught.Load() || t.replied.Load() })
	w.disarm(m)
}

func (w *world) noteSending(m *member, d request) {
	w.note(trace.Event{Lane: clientLane, To: m.name, Kind: trace.Message, Text: d.String()}, "the client sends $%d to %s", d.amount, m.name)
}

// catchNext is like catch, for a call that m makes by itself, such as a renewal.
func (w *world) catchNext(m *member, t *trap) {
	span := w.measured().span()
	m.proxy.trap.Store(t)
	w.prompt(m, span, t.caught.Load)
	w.disarm(m)
}

// linger waits until a lease has passed, or until just before t releases itself.
func (w *world) linger(t *trap) {
	await(w.ctx, w.measured().span(), func() bool { return t.opensWithin(retryDelay) })
}

// release lets a trapped call continue, and gives the member a moment to handle the response.
func (w *world) release(t *trap) {
	if !t.released.Swap(true) && t.caught.Load() {
		await(w.ctx, time.Second, t.done.Load)
		sleep(w.ctx, retryDelay)
	}
}
