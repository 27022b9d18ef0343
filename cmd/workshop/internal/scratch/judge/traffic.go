package main

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"time"
)

// deposit and read repeat a request until a member serves it, and return that member.
func (w *world) deposit(d request) *member { return w.insist(d) }
func (w *world) read() *member             { return w.insist(balance) }

// newDeposit returns a deposit that no script uses. Once the contract allows no more, it returns the last one again.
func (w *world) newDeposit() request {
	const scripted = 4
	return dollars(1000 + 1000*min(int(w.deposits.Add(1)), maxDeposits-scripted))
}

// askAll keeps asking the live members in the background, one shortly after the other, and stores the first that serves. It waits for all
// of them at once and without a timeout, so that a member that makes the client wait does no harm.
func (w *world) askAll(d request) *atomic.Pointer[member] {
	live, server := w.live(), new(atomic.Pointer[member])
	w.turn++
	for i, m := range live {
		delay := time.Duration((i+w.turn)%len(live)) * retryDelay
		w.tasks.Go(func() {
			for ; sleep(w.ctx, delay) && server.Load() == nil; delay = retryDelay {
				if m.askWhile(d, func() bool { return server.Load() == nil }) {
					server.CompareAndSwap(nil, m)
				}
			}
		})
	}
	return server
}

// insist is like askAll, but waits until all the requests have been served, and returns the member that served the first.
func (w *world) insist(requests ...request) *member {
	var servers []*atomic.Pointer[member]
	for _, d := range requests {
		servers = append(servers, w.askAll(d))
	}
	for i, server := range servers {
		w.awaitService(requests[i], server)
	}
	return servers[0].Load()
}

// awaitService waits until a request has a server, and enforces rule 4.
func (w *world) awaitService(d request, server *atomic.Pointer[member]) {
	live := w.live()
	for _, m := range live {
		m.replies.Store(0)
	}
	w.restartClock()
	w.waits.add(w, d)
	defer w.waits.remove(w)
	await(w.ctx, forever, func() bool { return server.Load() != nil || w.waited() > serveWithin })
	if server.Load() == nil {
		w.end(w.neverServes(d, live))
	}
	w.check(nil)
}

// neverServes returns the failure of rule 4, for the live member that is most likely to explain it.
func (w *world) neverServes(d request, live []*member) *failure {
	const promptly = int64(serveWithin / retryDelay * 3 / 4) // replies
	slowest := slices.MinFunc(live, func(a, b *member) int { return cmp.Compare(a.replies.Load(), b.replies.Load()) })
	f := &failure{
		member: slowest, summary: "never serves", timed: true, responsive: slowest.replies.Load() > promptly,
		detail:   fmt.Sprintf("No member has served %v for %v, although Consul works.", d, serveWithin),
		question: "What is the member waiting for? Does it keep trying for the lock, and start over after an error or an ended session?",
	}
	if slowest.replies.Load() == 0 {
		f.detail += fmt.Sprintf(" %s has not replied at all.", slowest.name)
		f.question = "Does every call to Consul have a timeout, and does every path release the mutex?"
		return f
	}
	last := w.record.lastNotable()
	if i := slices.IndexFunc(live, func(m *member) bool { return m.name == last.Lane }); i >= 0 {
		f.member = live[i]
	}
	if last.Failed {
		f.question = fmt.Sprintf("Why does Consul reject this call, and what should the member do then? %s", last.line)
	}
	return f
}

// post sends m one request without waiting. The reply is audited even if it is late, and the channel then tells whether it was a 200.
func (w *world) post(m *member, d request) <-chan bool {
	served := make(chan bool, 1)
	w.tasks.Go(func() { served <- m.askWhile(d, func() bool { return false }) })
	return served
}

// postAll posts a request to every running member, even to one that is cut off.
func (w *world) postAll(d request) (replies []<-chan bool) {
	for _, m := range w.running() {
		replies = append(replies, w.post(m, d))
	}
	return replies
}

// readAll reads from every running member at once, and waits a moment for the replies.
func (w *world) readAll() {
	ctx, cancel := context.WithTimeout(w.ctx, 2*retryDelay)
	defer cancel()
	for _, reply := range w.postAll(balance) {
		select {
		case <-reply:
		case <-ctx.Done():
		}
	}
}

func (w *world) tryRead(m *member) bool { return w.probe(m, balance) }

// probe sends one request to a member that may refuse it, or not reply at all. It reports whether the member has served it.
func (w *world) probe(m *member, d request) (served bool) {
	select {
	case served = <-w.post(m, d):
	case <-time.After(time.Second):
	}
	w.check(nil)
	return served
}

// press sends every running member reads and deposits of its own for a while. A read comes first, since a deposit may repair a stale copy.
// A member that is cut off from all calls gets no deposits, which would only block its reads.
func (w *world) press(duration time.Duration) {
	const pause = 5 * retryDelay // after a deposit
	ctx, cancel := context.WithTimeout(w.ctx, duration)
	defer cancel()
	for _, m := range w.running() {
		w.tasks.Go(func() {
			for d := w.newDeposit(); ctx.Err() == nil; sleep(ctx, retryDelay) {
				w.tryRead(m)
				if ctx.Err() == nil && kind(m.proxy.held.Load()) != all && m.ask(w.ctx, d) && sleep(ctx, pause) {
					d = w.newDeposit()
				}
			}
		})
	}
	<-ctx.Done()
	w.check(nil)
}

// keepReading reads from m in the background, until the script ends.
func (w *world) keepReading(m *member) {
	w.tasks.Go(func() {
		for sleep(w.ctx, retryDelay) {
			w.tryRead(m)
		}
	})
}

// prompt waits up to limit for called to be true. It sends m a read now and then, because some members call Consul only when asked.
func (w *world) prompt(m *member, limit time.Duration, called func() bool) {
	for end := time.Now().Add(limit); !await(w.ctx, 3*retryDelay, called) && time.Now().Before(end); {
		w.check(nil)
		if w.history != unused {
			w.post(m, balance)
		}
	}
}
