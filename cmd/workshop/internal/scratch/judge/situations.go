package main

import (
	"cmp"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/internal/trace"
)

// A situation is a moment in the life of a member. The sweep applies each of its faults to each call that the member makes then.
type situation struct {
	name, story string
	faults      []fault

	// reach brings a member into the situation with a trap set, and returns it once the trap has sprung or the situation is over.
	reach func(*world, *trap) *member
	// meanwhile is what happens while a call is late. It releases the call.
	meanwhile func(*world, *member, *trap)
}

var (
	delays    = []fault{lateRequest, lateAnswer, strayRequest}
	allFaults = append([]fault{lostAnswer, lostRequest, brokenAnswer}, delays...)
)

// The situations that scenarios share with the sweep.
var (
	waiting    = situation{"wait", "A member waits for the wallet, whose owner may be cut off.", allFaults, reachWait, deposeOwner}
	serving    = situation{"serve", "The owner serves reads, and may be replaced.", allFaults, reachServe, replaceInSilence}
	takingOver = situation{"takeover", "A member takes over during the old owner's last deposits.", allFaults, reachTakeover, nil}
)

var situations = []situation{
	{"deposit", "The owner saves a deposit, and the client reads.", allFaults, reachDeposit, readAtTheLastMoment},
	{"repeat", "The owner saves a deposit, and the client repeats it on every member.", delays, reachDeposit, rival(d10)},
	{"rival", "The owner saves a deposit, and every member gets another.", delays, reachDeposit, rival(d100)},
	{"replaced", "The owner saves a deposit, and is replaced.", delays, reachDeposit, replace},
	{"retry", "The owner's write has failed, and the client retries the deposit.", allFaults, reachRetry, rival(d100)},
	serving,
	{"refresh", "The owner serves reads, and then gets a deposit.", delays, reachServe, rival(d10)},
	waiting,
	takingOver,
	{"race", "The owner is killed, and two members compete for the wallet.", delays, reachRace, compete},
	{"race-ended", "Two members compete for the wallet, and the session of one ends.", []fault{lateAnswer}, reachLead, competeAnew},
	{"start", "The first member starts, and may be replaced.", allFaults, reachStart, replace},
	{"start-over", "The owner's session ends, and it starts over.", allFaults, reachStartOver, compete},
}

// play plays the situation with a trap, and returns the member whose call it was for.
func (s situation) play(w *world, t *trap) *member {
	w.echo.Store(true)
	m := s.reach(w, t)
	if t.late && t.taken.Load() && s.meanwhile != nil {
		s.meanwhile(w, m, t)
	}
	return m
}

// with returns a script that applies a fault to the first call of the given kinds.
func (s situation) with(f fault, k kind) func(*world) {
	return func(w *world) { s.play(w, &trap{fault: f, kind: k}) }
}

// A history is what two members have done before a trial's fault. By default, the owner has served a deposit, and the other has waited.
type history int

const (
	swapped history = iota + 1 // the other member has been the owner before
	unused                     // neither has had a request
)

// beginPair is like begin with two members, so that the owner's successor is known. It waits for the measurements.
func (w *world) beginPair() (owner, other *member) {
	if w.history == unused {
		owner = w.start(nil)
		sleep(w.ctx, w.measured().span())
		return owner, w.start(nil)
	}
	w.tasks.Go(func() { w.measured() }) // while the members start
	first := w.beginWith(2)
	w.measured()
	if w.history == swapped {
		w.isolate(first, all)
		w.deposit(w.newDeposit())
		w.reconnect(first)
		sleep(w.ctx, w.measured().span()) // for it to start over
	}
	owner = w.read()
	return owner, w.others(owner)[0]
}

// expireCopies waits until the next reads make new copies, if several members serve reads. Otherwise it waits for the owner's heartbeat, so
// that its next calls are those of a request.
func (w *world) expireCopies(owner *member) {
	if w.tryRead(w.others(owner)[0]) {
		sleep(w.ctx, w.measured().lease+retryDelay)
	} else {
		w.awaitHeartbeat(owner)
	}
}

func reachRace(w *world, t *trap) *member {
	span := w.measured().span()
	old := w.begin()
	w.handOver(old, t)
	w.kill(old)
	served := w.askAll(balance)
	await(w.ctx, span, func() bool { return t.caught.Load() || served.Load() != nil })
	for _, m := range w.running() {
		w.disarm(m)
	}
	return cmp.Or(t.victim.Load(), w.running()[0])
}

// reachLead is like reachRace, but one member is certain to win, because the other can't write yet.
func reachLead(w *world, t *trap) *member {
	span := w.measured().span()
	old := w.begin()
	rival, m := w.others(old)[0], w.others(old)[1]
	w.isolate(rival, write)
	w.handOver(old, t)
	w.kill(old)
	w.prompt(m, span, t.caught.Load)
	w.disarm(m)
	return m
}

func reachStart(w *world, t *trap) *member {
	w.measured()
	m := w.start(t)
	served := w.askAll(d1)
	await(w.ctx, serveWithin, func() bool { return t.caught.Load() || served.Load() != nil })
	w.disarm(m)
	w.start(nil)
	return m
}

func reachStartOver(w *world, t *trap) *member {
	m, _ := w.beginPair()
	w.awaitHeartbeat(m)
	if !w.endSessions(m) {
		w.missed = true
		return m
	}
	w.catchNext(m, t)
	return m
}

func reachWait(w *world, t *trap) *member {
	_, m := w.beginPair()
	w.catchNext(m, t)
	return m
}

func reachServe(w *world, t *trap) *member {
	m, _ := w.beginPair()
	w.catchNext(m, t)
	return m
}

func reachDeposit(w *world, t *trap) *member {
	m, _ := w.beginPair()
	w.expireCopies(m)
	if !t.late {
		w.tryRead(w.others(m)[0])
	}
	w.catch(m, d10, t)
	return m
}

func reachRetry(w *world, t *trap) *member {
	m, _ := w.beginPair()
	w.breakDeposit(m, brokenAnswer, t)
	served := w.askAll(d10)
	await(w.ctx, 2*w.measured().span(), func() bool { return t.caught.Load() || served.Load() != nil })
	w.disarm(m)
	return m
}

// breakDeposit sends m a deposit whose write suffers a fault, and sets a trap for the calls with which it recovers.
func (w *world) breakDeposit(m *member, f fault, t *trap) {
	w.awaitHeartbeat(m)
	m.proxy.next.Store(t) // the member may recover before it replies
	m.proxy.trap.Store(&trap{fault: f, kind: write})
	w.noteSending(m, d10)
	w.probe(m, d10)
}

func reachTakeover(w *world, t *trap) *member { return lastDeposits{slow: write}.play(w, t) }

// readAtTheLastMoment makes every member's copy as new as it can be without the delayed deposit.
func readAtTheLastMoment(w *world, _ *member, t *trap) {
	w.linger(t)
	w.postAll(balance)
	sleep(w.ctx, retryDelay/2)
	w.release(t)
	w.readAll()
	w.deposit(d10)
}

// rival returns a meanwhile that sends d to every member, starting with the others.
func rival(d request) func(*world, *member, *trap) {
	return func(w *world, m *member, t *trap) {
		for _, each := range append(w.others(m), m) {
			w.post(each, balance)
			sleep(w.ctx, pollInterval)
			w.noteSending(each, d)
			w.post(each, d)
		}
		w.linger(t)
		m.proxy.cut(read | watch) // its next load would repair what a late one has done
		w.release(t)
		w.readAll()
		m.proxy.heal()
	}
}

// deposeOwner cuts the owner off just before the call of the waiting member m continues.
func deposeOwner(w *world, m *member, t *trap) {
	w.linger(t)
	w.isolate(w.others(m)[0], all)
	w.release(t)
	w.deposit(d10)
}

// replaceInSilence cuts m off, and reads from it before and after its call continues.
func replaceInSilence(w *world, m *member, t *trap) {
	w.isolate(m, all)
	w.deposit(d10)
	w.release(t)
	w.tryRead(m)
}

// replace ends the session of m, which can still load and save. The other member gets no deposit at first, because a write is a fence.
func replace(w *world, m *member, t *trap) {
	w.isolate(m, ownership)
	served := w.askAll(balance)
	await(w.ctx, w.measured().span(), func() bool { return served.Load() != nil })
	if t.response {
		w.probe(w.others(m)[0], d100)
	}
	w.release(t)
	w.probe(m, d10)
	w.press(time.Second)
}

// compete lets the members compete for the wallet while the call is on its way.
func compete(w *world, _ *member, t *trap) {
	w.press(w.measured().span())
	w.release(t)
}

// competeAnew is like compete, but first ends the session under which m has made the call, and lets the other member write.
func competeAnew(w *world, m *member, t *trap) {
	w.endSessions(m)
	w.reconnect(without(w.running(), m)[0])
	compete(w, m, t)
}

// lastDeposits is a takeover during which the old owner gets the latest deposits that it can still acknowledge. They are sent just before
// its lease ends, and each of their calls is delayed until the successor serves, or until just before its timeout.
type lastDeposits struct {
	slow   kind // the calls to delay
	reload bool // break a write first, because that makes most members load again
}

func (l lastDeposits) script(w *world) { l.play(w, nil) }

// play returns the successor. If there is a trap for it, the deposits continue as soon as that has sprung.
func (l lastDeposits) play(w *world, t *trap) *member {
	w.echo.Store(true)
	old, next := w.beginPair()
	w.handOver(old, t)
	served := w.askAll(balance)
	ready := func() bool { return served.Load() != nil || t != nil && t.caught.Load() }
	early := await(w.ctx, w.measured().lease-w.margin, ready)

	if l.reload {
		old.proxy.trap.Store(&trap{fault: lostRequest, kind: write, exceptLocks: true})
	}
	old.proxy.slow.Store(int64(l.slow))
	old.proxy.cut(ownership)
	w.note(trace.Event{Lane: old.name, Kind: trace.Fault, Text: "can load and save, slowly"},
		"%s can load and save again, but slowly", old.name)
	var replies atomic.Int32
	for _, d := range []request{d10, d100} { // the second may wait for a mutex
		w.noteSending(old, d)
		w.tasks.Go(func() {
			old.ask(w.ctx, d)
			replies.Add(1)
		})
		sleep(w.ctx, pollInterval)
	}
	await(w.ctx, w.measured().span(), ready)
	if !early && !old.proxy.slowed.Load() { // its lease had ended
		w.tooLate()
	}
	w.disarm(next)

	next.proxy.cut(read | watch) // a poll or a blocking query must not tell it of the deposits
	old.proxy.slow.Store(0)
	await(w.ctx, 2*time.Second, func() bool { return replies.Load() == 2 })
	w.probe(old, d10)
	w.isolate(old, all) // or it could keep the wallet, which would look like an outage, because the client no longer asks it
	next.proxy.heal()
	if t != nil && t.late {
		w.release(t)
	}
	w.read()
	w.deposit(d10)
	w.deposit(d1000)
	return next
}
