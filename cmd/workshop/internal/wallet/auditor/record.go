package main

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
	"github.com/protocluster/workshop/cmd/workshop/internal/wallet"
	"github.com/protocluster/workshop/cmd/workshop/internal/wallet/wire"
	"github.com/protocluster/workshop/internal/trace"
)

const (
	clientLane = "client"
	consulLane = "Consul"
	identity   = "wallet/ada"
	maxPrints  = 100 // lines of the learner's output, for each member
)

// A record collects a scenario's trace. Its times are those at which the auditor received the events.
type record struct {
	start  time.Time
	events []*trace.Event
	lanes  map[string]*lane // by member
	closed bool
}

// A lane is the part of a record that concerns one member.
type lane struct {
	origin     time.Duration   // the start of the member's clock, or slightly later
	heartbeats []wire.Event    // its Sent and Answered events
	steps      []*trace.Event  // for its join and then for each of heartbeats
	expiries   []time.Duration // of its lease after each of steps, on its clock; nil if unknown
	active     bool            // it has activated the wallet
	paused     bool            // it has been paused, and has not yet done what it was about to do
	prints     int
}

func newRecord() *record {
	r := &record{start: time.Now(), lanes: map[string]*lane{}}
	for _, name := range names {
		r.lanes[name] = &lane{origin: math.MaxInt64}
	}
	return r
}

// add appends e at the current time, and returns it for further changes.
func (r *record) add(e trace.Event) *trace.Event {
	if !r.closed {
		e.At = time.Since(r.start)
		r.events = append(r.events, &e)
	}
	return &e
}

// close makes r ignore further events.
func (r *record) close() { r.closed = true }

// observe records an event of the named member.
func (r *record) observe(name string, e wire.Event) {
	if r.closed {
		return
	}
	l := r.lanes[name]
	l.origin = min(l.origin, time.Since(r.start)-e.Clock) // an event is received after it happens
	switch e.Kind {
	case wire.Joined:
		l.steps = append(l.steps, r.add(trace.Event{Lane: name, To: consulLane, Kind: trace.Message, Text: "join", Routine: true}))
	case wire.Sent, wire.Answered:
		l.heartbeats = append(l.heartbeats, e)
		l.steps = append(l.steps, r.add(l.message(name, e)))
	case wire.Loaded, wire.Saved:
		r.add(l.message(name, e))
	case wire.View:
		r.add(trace.Event{Lane: name, Kind: trace.View, Text: "view: " + strings.Join(e.View, ", "), Routine: len(e.View) == len(names)})
	case wire.Activated:
		if !l.active {
			r.add(trace.Event{Lane: name, Kind: trace.Start, Identity: identity, Text: "activates " + identity})
		}
		l.active = true
	case wire.Paused:
		l.paused = true
		r.add(trace.Event{Lane: name, Kind: trace.Fault, Text: "paused"})
	case wire.Reply:
		// A wallet that doesn't save is paused before its reply instead.
		l.paused = l.paused && e.Balance == 0
	case wire.Printed:
		if l.prints++; l.prints <= maxPrints {
			r.add(trace.Event{Lane: name, Text: fmt.Sprintf("prints: %.200s", e.Text)})
		}
	}
}

// message returns the arrow for a message between the named member and Consul.
func (l *lane) message(name string, e wire.Event) trace.Event {
	var step trace.Event
	switch e.Kind {
	case wire.Sent:
		step = trace.Event{Lane: name, To: consulLane, Text: fmt.Sprint("heartbeat ", e.Number), Routine: true}
	case wire.Answered:
		step = trace.Event{Lane: consulLane, To: name, Text: fmt.Sprint("ok ", e.Number), Routine: !l.paused}
		l.steps[len(l.steps)-1].Routine = step.Routine // the heartbeat that it answers
	case wire.Loaded:
		step = trace.Event{Lane: consulLane, To: name, Text: "load " + e.Text}
	case wire.Saved:
		step = trace.Event{Lane: name, To: consulLane, Text: "save " + e.Text}
	}
	step.Kind = trace.Message
	if l.paused {
		step.Key = map[wire.Kind]string{wire.Answered: "Late answer", wire.Saved: "Late write"}[e.Kind]
		l.paused = false
	}
	if e.Error != "" {
		step.Text += ": " + e.Error
		step.Failed = true
	}
	return step
}

// leaseAt reports whether the member's lease was valid at a time on its clock, if that is known.
func (l *lane) leaseAt(clock time.Duration) (valid, known bool) {
	if l.expiries == nil {
		return false, false
	}
	earlier, _ := slices.BinarySearchFunc(l.heartbeats, clock+1, func(e wire.Event, t time.Duration) int { return cmp.Compare(e.Clock, t) })
	return clock < l.expiries[earlier], true
}

// drawLease adds an event after each step that extended the named member's lease.
func (r *record) drawLease(name string) {
	l := r.lanes[name]
	for i, expiry := range l.expiries {
		step, until := l.steps[i], l.origin+expiry
		if extended := i == 0 || expiry > l.expiries[i-1]; extended && until > step.At {
			lease := &trace.Event{At: step.At, Lane: name, Kind: trace.Lease, Until: until}
			r.events = slices.Insert(r.events, slices.Index(r.events, step)+1, lease)
		}
	}
}

// trace returns the trace of a run with the given result.
func (r *record) trace(result wallet.Result, o wallet.Options) *trace.Trace {
	t := &trace.Trace{
		Title:  "Wallet lab: " + string(result.Scenario),
		Claim:  "Every balance has each acknowledged deposit exactly once.",
		Replay: o.Replay(result.Scenario),
		Lanes:  slices.Concat([]string{clientLane}, names, []string{consulLane}),
	}
	var end time.Duration
	for _, e := range r.events {
		t.Events = append(t.Events, *e)
		end = e.At
	}
	if result.Unjudged != "" {
		t.Verdict = "Not judged"
	}
	if result.Outcome() == labproc.Failed {
		var details []string
		for _, f := range result.Findings {
			details = append(details, f.Detail)
		}
		happened := strings.Join(details, " At another point in the run: ")
		t.Failure = &trace.Failure{At: end, Happened: happened, Lesson: result.Scenario.Story()}
	}
	return t
}
