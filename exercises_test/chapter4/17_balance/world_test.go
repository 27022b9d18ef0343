package balance_test

import (
	"fmt"
	"slices"
	"sync"
	"time"

	lease "github.com/protocluster/workshop/chapters/chapter4/15_lease"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/internal/trace"
)

const (
	identity  = "wallet/ada"
	tick      = 100 * time.Millisecond
	roundTrip = 2 * tick
	timeout   = 5 * time.Second // after which the registry removes a silent member

	// As in Lease, an ok that takes at most prompt obliges a member to serve until minTerm after its heartbeat.
	prompt  = 500 * time.Millisecond
	minTerm = 2500 * time.Millisecond
)

// A World is the clients, the registry, the store and the clock of three members. It calls one member at a time, so
// a run is the same every time, even if the members are processes. It keeps the first failure, and carries on.
type World struct {
	nodes []*node // in the order in which placement picks them
	view  []Listing

	deposits   int
	total      int64 // of the deposits that were acknowledged
	offered    int64 // of those that were sent
	lastSaved  int   // the entry of the latest acknowledgment
	staleReads int
	failure    *story.Failure

	mu      sync.Mutex // guards what Call uses
	now     time.Duration
	store   store
	entries []entry
	closed  bool // there has been a failure, so the trace has ended
}

// An entry is an event on the trace's page, and its row in the report if it has one.
type entry struct {
	event trace.Event
	row   string
}

// A node is a member as the world sees it.
type node struct {
	Listing

	do func(Command) (Reply, error)

	paused, cut, removed bool
	delay                time.Duration   // of the oks for its next heartbeats
	beats                []time.Duration // when each heartbeat was sent, by number
	heard                time.Duration   // when the registry last heard from it
	inbox                []ok
	owner                string // in its view

	lease    *lease.Lease  // is told everything, and so decides whether the member may serve
	leased   int           // the entry of its current lease, or -1
	promised time.Duration // until when the owner must serve
	warm     bool          // it has served since it last had a reason to drop the wallet
	served   bool          // it has served at any time

	untold  *omission     // the first time that the member told its lease something other than what happened
	asked   time.Duration // when it last called Serves
	askedIn method        // in which of its methods, or ""
	expired bool          // Serves has returned false to it
}

type ok struct {
	number int
	due    time.Duration
}

// begin starts a member with each of the functions.
func (w *World) begin(view []Listing, do []func(Command) (Reply, error), unleased bool) {
	w.view = view
	for i, l := range view {
		n := &node{Listing: l, do: do[i], beats: []time.Duration{0}, owner: view[0].Name, lease: lease.New(), leased: -1, promised: minTerm}
		w.nodes = append(w.nodes, n)
		w.call(n, Command{Method: start, View: view, Unleased: unleased})
		w.drawLease(n)
	}
	w.note(trace.Event{Lane: "client", Kind: trace.View, Text: "placement picks n1"}, "placement picks n1 for "+identity)
}

func (w *World) locked(f func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	f()
}

// note adds an event to the trace, and returns its entry.
func (w *World) note(e trace.Event, row string) (index int) {
	w.locked(func() { index = w.record(e, row) })
	return index
}

// record is like note, but the caller must hold w.mu.
func (w *World) record(e trace.Event, row string) int {
	if e.At = w.now; !w.closed {
		w.entries = append(w.entries, entry{e, row})
	}
	return len(w.entries) - 1
}

// amend changes an event that has been recorded, unless the trace has ended.
func (w *World) amend(index int, change func(*trace.Event)) {
	w.locked(func() {
		if !w.closed {
			change(&w.entries[index].event)
		}
	})
}

func (w *World) fail(f story.Failure) {
	if w.failure == nil {
		f.Read, w.failure = "what-to-write", &f
		w.locked(func() { w.closed = true })
	}
}

// call sends a command to n.
func (w *World) call(n *node, c Command) Reply {
	r, err := n.do(c)
	if err != nil {
		w.fail(story.Failure{Happened: fmt.Sprintf("%s did not return from %s.", n.Name, c.Method), Got: err, Want: "a result"})
		return Reply{Err: err.Error()}
	}
	for _, call := range r.LeaseCalls {
		if call.Method == serves {
			n.asked, n.askedIn, n.expired = w.now, c.Method, n.expired || !call.Result
		}
	}
	if n.untold == nil {
		n.untold = findOmission(c, r, w.now)
	}
	return r
}

// advance lets time pass.
func (w *World) advance(d time.Duration) {
	for range d / tick {
		w.locked(func() { w.now += tick })
		for _, n := range w.nodes {
			if !n.paused {
				w.deliver(n)
				w.beat(n)
			}
			w.drawLease(n)
			n.warm = n.warm && w.now < n.promised
			if !n.removed && w.now-n.heard >= timeout+roundTrip {
				w.remove(n)
			}
		}
	}
}

// beat makes n send its heartbeat, if one is due.
func (w *World) beat(n *node) {
	number := len(n.beats)
	if w.now < n.beats[number-1].Truncate(time.Second)+time.Second {
		return
	}
	n.beats = append(n.beats, w.now)
	n.lease.Sent(number, w.now)
	e := story.Message(n.Name, "registry", fmt.Sprint("heartbeat ", number))
	e.Routine, e.Lost = true, n.cut
	w.note(e, "")
	w.call(n, Command{Method: sent, Number: number})
	if !n.cut && !n.removed {
		n.heard, n.inbox = w.now, append(n.inbox, ok{number, w.now + roundTrip + n.delay})
	}
}

// deliver makes n handle the oks that have arrived.
func (w *World) deliver(n *node) {
	due := func(o ok) bool { return o.due <= w.now }
	for _, o := range n.inbox {
		if !due(o) {
			continue
		}
		e, row := story.Message("registry", n.Name, fmt.Sprint("ok ", o.number)), ""
		if e.Routine = w.now-n.beats[o.number] <= prompt; !e.Routine {
			row = fmt.Sprintf("%s handles the ok for the heartbeat that it sent at %v", n.Name, n.beats[o.number])
		} else if o.number == len(n.beats)-1 {
			n.promised = n.beats[o.number] + minTerm
		}
		n.lease.Answered(o.number, w.now)
		w.note(e, row)
		w.call(n, Command{Method: answered, Number: o.number})
	}
	n.inbox = slices.DeleteFunc(n.inbox, due)
}

// drawLease extends the bar of n's lease while the lease lasts.
func (w *World) drawLease(n *node) {
	switch valid := n.lease.Serves(w.now); {
	case valid && n.leased < 0:
		n.leased = w.note(trace.Event{Lane: n.Name, Kind: trace.Lease, Until: w.now + minTerm}, "")
	case valid:
		w.amend(n.leased, func(e *trace.Event) { e.Until = max(w.now+tick, n.promised+prompt) })
	case n.leased >= 0:
		w.amend(n.leased, func(e *trace.Event) { e.Until = w.now })
		n.leased = -1
		w.note(trace.Event{Lane: n.Name, Routine: true, Text: "has no lease"}, "the lease of "+n.Name+" has expired")
	}
}

// remove makes the registry give up on gone, and send a new view to the others.
func (w *World) remove(gone *node) {
	gone.removed = true
	w.view = slices.DeleteFunc(slices.Clone(w.view), func(l Listing) bool { return l == gone.Listing })
	text := fmt.Sprintf("removes %s; placement now picks %s", gone.Name, w.owner().Name)
	w.note(trace.Event{Lane: "registry", Text: text, Key: "Takeover"}, "the registry "+text)
	for _, n := range w.nodes {
		if !n.removed {
			n.owner, n.warm = w.owner().Name, false
			w.call(n, Command{Method: setView, Number: len(w.nodes) - len(w.view), View: w.view})
		}
	}
}

// owner returns the member that placement picks in the registry's view.
func (w *World) owner() *node {
	return w.nodes[slices.IndexFunc(w.nodes, func(n *node) bool { return !n.removed })]
}

// awaitTakeover lets time pass until the registry has removed the owner.
func (w *World) awaitTakeover() {
	for n := w.owner(); !n.removed; {
		w.advance(tick)
	}
	w.advance(roundTrip)
}

func (w *World) pause(n *node) {
	n.paused = true
	w.note(trace.Event{Lane: n.Name, Kind: trace.Fault, Text: "is paused"}, n.Name+" is paused")
}

func (w *World) resume(n *node) {
	n.paused = false
	w.note(trace.Event{Lane: n.Name, Kind: trace.Recover, Text: "resumes"}, n.Name+" resumes")
}

func (w *World) disconnect(n *node) {
	n.cut = true
	w.note(trace.Event{Lane: n.Name, Kind: trace.Fault, Text: "is cut off from the registry"}, n.Name+" is cut off from the registry")
}

func (w *World) reconnect(n *node) {
	n.cut = false
	w.note(trace.Event{Lane: n.Name, Kind: trace.Recover, Text: "is reconnected"}, n.Name+" is reconnected")
}
