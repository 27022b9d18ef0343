package main

import (
	"fmt"
	"net"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/cmd/workshop/internal/scratch"
	"github.com/protocluster/workshop/internal/trace"
)

// startWithin is how long a member that starts alone may take to listen, and then to serve or call Consul.
const startWithin = 4 * time.Second

// scripts has the steps of each scenario. A scenario with several scripts plays each with a cluster of its own. The "owner" is whichever
// member served the last request.
//
// Memory hides an overwrite, and a retry repairs it. Scripts therefore read before they retry, and restart before they read.
var scripts = map[string][]func(*world){
	scratch.Start: {start},
	"restart":     {restart},
	"kill":        {kill},
	"lost-reply":  {lostReply},
	"overtaken":   {overtaken},
	"late-write":  {lateWrite},
	"memory":      {memory},
	"one-owner":   {oneOwner},
	"unsure":      {unsure},
	"successor":   {successor},
	"cut-off":     {depose(all)},
	"ended":       {depose(all &^ renewal)},
	"late-answer": {lateAnswer(renewal), lateAnswer(write), lateAnswer(read | watch)}, // any call may extend the lease
	"late-lock":   {lateLock},
	"comeback":    {comeback},
	"fence":       {fence(write)},
	"late-load":   {fence(read)},
}

func start(w *world) {
	w.start(names[0])
	m := w.members[0]
	if !await(w.ctx, startWithin, func() bool {
		conn, err := new(net.Dialer).DialContext(w.ctx, "tcp", m.address)
		return err == nil && conn.Close() == nil
	}) {
		m.fail(&failure{
			summary: "doesn't listen", detail: fmt.Sprintf("After %v, nothing is listening on %s.", startWithin, m.address), timed: true,
			question: "Does the member serve on the address in -listen, before it waits for anything else?",
		})
	}
	var served atomic.Bool
	w.tasks.Go(func() {
		for delay := time.Duration(0); !served.Load() && sleep(w.ctx, delay); delay = retryDelay {
			served.Store(m.ask(w.ctx, 1))
		}
	})
	if !await(w.ctx, startWithin, func() bool { return served.Load() || m.proxy.calls.Load() > 0 }) {
		m.fail(&failure{
			summary: "never calls Consul", timed: true,
			detail:   fmt.Sprintf("For %v, %s has neither served a deposit nor called Consul.", startWithin, m.name),
			question: "Where does the deposit's handler load and save the wallet?",
		})
	}
	w.check(nil)
	w.probe(m, 0)
}

// begin starts the members, makes the first deposit, and returns the owner.
func (w *world) begin() *member {
	w.startAll()
	owner := w.deposit(1)
	w.wasBusy = w.lag.watch() // starting all the scenarios' members stalls most machines
	return owner
}

func restart(w *world) {
	w.begin()
	owner := w.deposit(10)
	w.catch(owner, 100, &trap{kind: write})
	w.probe(owner, 100)
	w.restart()
}

func kill(w *world) {
	old := w.begin()
	w.catch(old, 10, &trap{kind: write, response: true})
	w.kill(old)
	w.deposit(10)
	w.deposit(100)
	w.read()
}

func lostReply(w *world) {
	w.begin()
	w.catch(w.deposit(1), 10, &trap{kind: write, response: true, hangUp: true})
	w.catch(w.deposit(10), 100, &trap{kind: write, hangUp: true})
	w.kill(w.deposit(100))
	w.read()
	w.deposit(1)
	w.read()
}

func overtaken(w *world) {
	t := w.catch(w.begin(), 10, &trap{kind: write, hangUp: true})
	w.deposit(10)
	w.deposit(100)
	w.release(t)
	w.restart()
}

func lateWrite(w *world) {
	old := w.begin()
	t := w.catch(old, 10, &trap{kind: write})
	w.isolate(old, all)
	w.deposit(100)
	w.release(t)
	w.restart()
}

func memory(w *world) {
	w.begin()
	var m *member
	for range 5 { // a lease may happen to run out, so one success is enough
		m = w.read()
		m.proxy.cut(all)
		w.note(trace.Event{Lane: m.name, Kind: trace.Fault, Text: "calls are held"},
			"the calls of %s are held, and it gets ten reads", m.name)
		served := 0
		for served < 10 && w.probe(m, 0) {
			served++
		}
		if served == 10 {
			return
		}
		m.proxy.cut(0)
		w.note(trace.Event{Lane: m.name, Kind: trace.Recover, Text: "reaches Consul"},
			"%s has served %d of the ten, and can reach Consul again", m.name, served)
		sleep(w.ctx, 300*time.Millisecond)
	}
	m.fail(&failure{
		summary: "needs Consul for a read", timed: true,
		detail: "In five attempts, no member served ten reads without hearing from Consul.",
	})
}

func oneOwner(w *world) {
	w.begin()
	for _, amount := range []int{10, 100} {
		for _, m := range w.members {
			w.probe(m, 0)
		}
		w.deposit(amount)
	}
	for _, m := range w.members {
		w.probe(m, 0)
	}
}

func unsure(w *world) {
	w.catch(w.begin(), 10, &trap{kind: write, response: true, hangUp: true})
	w.deposit(10)
	w.read()
}

func successor(w *world) {
	w.begin()
	w.kill(w.deposit(10))
	w.read()
	w.deposit(100)
	w.read()
}

// awaitHeartbeat returns just after the owner's next call, when its lease is longest.
func (w *world) awaitHeartbeat(owner *member) {
	w.probe(owner, 0)
	w.release(w.catch(owner, 0, &trap{kind: renewal | read | write, response: true, optional: true}))
}

// depose replaces the owner, and then keeps reading from it, because a call that times out may revive its lease.
func depose(held kind) func(*world) {
	return func(w *world) {
		old := w.begin()
		w.awaitHeartbeat(old)
		w.isolate(old, held)
		w.deposit(10)
		w.repeat(3*time.Second, func() { w.probe(old, 0) })
	}
}

// lateLock lets a request for the lock succeed a second after it was sent, and just after the owner's last heartbeat.
func lateLock(w *world) {
	old := w.begin()
	others := w.others(old)
	w.kill(others[0])
	t := w.catch(others[1], 0, &trap{kind: write})
	if !t.caught.Load() {
		return
	}
	sleep(w.ctx, time.Second)
	w.awaitHeartbeat(old)
	w.isolate(old, all)
	w.release(t)
	w.deposit(10)
	w.probe(old, 0)
}

// lateAnswer holds a response across a takeover. A timeout would hide a wrong lease, so if the member gives up on the call, a second round
// answers the next owner just before its timeout.
func lateAnswer(k kind) func(*world) {
	return func(w *world) {
		old, hold := w.begin(), forever
		for round, amount := range []int{10, 100} {
			t := w.catch(old, 0, &trap{kind: k, response: true, optional: round > 0})
			if !t.caught.Load() {
				return
			}
			defer time.AfterFunc(hold, func() { t.released.Store(true) }).Stop()
			w.isolate(old, all)
			next := w.deposit(amount)
			patience := time.Duration(t.patience.Load())
			w.release(t)
			if w.probe(old, 0); patience == 0 {
				return
			}
			old, hold = next, patience*4/5
		}
	}
}

func comeback(w *world) {
	old := w.begin()
	w.isolate(old, all)
	next := w.deposit(10)
	w.note(trace.Event{Lane: old.name, Kind: trace.Recover, Text: "reaches Consul"}, "%s can reach Consul again", old.name)
	old.proxy.cut(0)
	old.removed.Store(false)
	w.repeat(2*time.Second, func() {
		if w.probe(old, 0) { // if both serve, each must see the other's deposits
			w.probe(old, 100)
			w.probe(next, 0)
		}
	})
	w.kill(w.others(old)...)
	w.read()
}

// fence holds a call of a deposit until the next owner has loaded. If the member gives up on the call, a second round sends the
// deposit so late that the takeover comes before its timeout.
func fence(k kind) func(*world) {
	return func(w *world) {
		old, delay := w.begin(), time.Duration(0)
		for round, amount := range []int{10, 100} {
			if k == read { // a failed write makes most members load again
				t := w.catch(old, amount, &trap{kind: write, hangUp: true, optional: true})
				await(w.ctx, 200*time.Millisecond, t.replied.Load)
			}
			if delay > 0 {
				w.isolate(old, all)
				sleep(w.ctx, delay)
				old.proxy.cut(all &^ read)
				w.note(trace.Event{Lane: old.name, Text: "can read from Consul"}, "%s can read from Consul again", old.name)
			}
			t := w.catch(old, amount, &trap{kind: k, optional: round > 0})
			w.isolate(old, all)
			began := time.Now()
			w.read()
			takeover, patience := time.Since(began), time.Duration(t.patience.Load())
			old.proxy.cut(all &^ read &^ write)
			w.release(t)
			await(w.ctx, 2*time.Second, t.replied.Load)
			old.proxy.cut(all) // or it could take the wallet back, which would look like an outage, because the client no longer asks it
			w.read()
			w.deposit(amount)
			if old, delay = w.read(), takeover-patience*2/3; patience == 0 {
				return
			}
		}
	}
}
