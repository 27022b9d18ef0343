package main

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
	"github.com/protocluster/workshop/cmd/workshop/internal/wallet"
	"github.com/protocluster/workshop/cmd/workshop/internal/wholelab"
	"github.com/protocluster/workshop/internal/trace"
	"github.com/protocluster/workshop/internal/wholewire"
)

const (
	clientLane = "client"
	consulLane = "Consul"
	maxPrints  = 100 // lines of the learner's output, for each member
)

// A tracer collects a scenario's trace, in the order in which Ada learns of its events.
type tracer struct {
	start  time.Time
	latest time.Duration // the time of the last event
	events []*trace.Event
	lanes  map[string]*lane // by member
	closed bool
}

// A lane is the part of a trace that concerns one member.
type lane struct {
	origin     time.Duration     // the start of the member's clock
	heartbeats []wholewire.Event // its Sent and Renewed events
	steps      []*trace.Event    // for its join and then for each of heartbeats
	expiries   []time.Duration   // of its lease after each of steps, on its clock; nil if unknown
	active     bool              // it has activated the wallet
	paused     bool              // it has been paused, and has not yet done what it was about to do
}

func newTracer() *tracer {
	r := &tracer{start: time.Now(), lanes: map[string]*lane{}}
	for _, name := range wholelab.Members {
		r.lanes[name] = new(lane)
	}
	return r
}

// add appends e at the given time, or at that of the previous event if it is later. It returns e for further changes.
func (r *tracer) add(at time.Time, e trace.Event) *trace.Event {
	if !r.closed {
		r.latest = max(r.latest, at.Sub(r.start))
		e.At = r.latest
		r.events = append(r.events, &e)
	}
	return &e
}

// close makes r ignore further events.
func (r *tracer) close() { r.closed = true }

// observe records an event of a member.
func (r *tracer) observe(e wholewire.Event) {
	name := e.Member
	l := r.lanes[name]
	if r.closed || l == nil {
		return
	}

	switch e.Kind {
	case wholewire.Joined:
		l.origin = e.At.Sub(r.start) - e.Clock
		join := trace.Event{Lane: name, To: consulLane, Kind: trace.Message, Text: "join", Routine: true}
		l.steps = append(l.steps, r.add(e.At, join))
	case wholewire.Sent, wholewire.Renewed:
		l.heartbeats = append(l.heartbeats, e)
		l.steps = append(l.steps, r.add(e.At, l.message(name, e)))
	case wholewire.Loaded, wholewire.Saved:
		r.add(e.At, l.message(name, e))
	case wholewire.Viewed:
		text := "view: " + strings.ReplaceAll(e.Text, " ", ", ")
		r.add(e.At, trace.Event{Lane: name, Kind: trace.View, Text: text, Routine: e.Count == len(wholelab.Members)})
	case wholewire.Activated:
		if !l.active {
			r.add(e.At, trace.Event{Lane: name, Kind: trace.Start, Identity: wholewire.Wallet, Text: "activates " + wholewire.Wallet})
		}
		l.active = true
	case wholewire.Paused:
		l.paused = true
		r.add(e.At, trace.Event{Lane: name, Kind: trace.Fault, Text: "paused"})
	case wholewire.Replied:
		// A wallet that doesn't save is paused before its reply instead.
		l.paused = l.paused && e.Balance == 0
	case wholewire.Printed:
		r.add(e.At, trace.Event{Lane: name, Text: fmt.Sprintf("prints: %.200s", e.Text)})
	}
}

// message returns the arrow for a message between the named member and Consul.
func (l *lane) message(name string, e wholewire.Event) trace.Event {
	var step trace.Event
	switch e.Kind {
	case wholewire.Sent:
		step = trace.Event{Lane: name, To: consulLane, Text: fmt.Sprint("heartbeat ", e.Count), Routine: true}
	case wholewire.Renewed:
		step = trace.Event{Lane: consulLane, To: name, Text: fmt.Sprint("ok ", e.Count), Routine: !l.paused}
		l.steps[len(l.steps)-1].Routine = step.Routine // the heartbeat that it answers
	case wholewire.Loaded:
		step = trace.Event{Lane: consulLane, To: name, Text: "load " + e.Text}
	case wholewire.Saved:
		step = trace.Event{Lane: name, To: consulLane, Text: "save " + e.Text}
	}
	step.Kind = trace.Message
	if l.paused {
		step.Key = map[wholewire.Kind]string{wholewire.Renewed: "Late answer", wholewire.Saved: "Late write"}[e.Kind]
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
	byClock := func(e wholewire.Event, t time.Duration) int { return cmp.Compare(e.Clock, t) }
	earlier, _ := slices.BinarySearchFunc(l.heartbeats, clock+1, byClock)
	return clock < l.expiries[earlier], true
}

// drawLease adds an event after each step that extended the named member's lease.
func (r *tracer) drawLease(name string) {
	l := r.lanes[name]
	for i, expiry := range l.expiries {
		step, until := l.steps[i], l.origin+expiry
		if extended := i == 0 || expiry > l.expiries[i-1]; extended && until > step.At {
			lease := &trace.Event{At: step.At, Lane: name, Kind: trace.Lease, Until: until}
			r.events = slices.Insert(r.events, slices.Index(r.events, step)+1, lease)
		}
	}
}

// finish returns the trace of a run with the given result.
func (r *tracer) finish(result wallet.Result, o wallet.Options) *trace.Trace {
	t := &trace.Trace{
		Title:  "Wallet lab: " + string(result.Scenario),
		Claim:  "Every balance has each acknowledged deposit exactly once.",
		Replay: o.Replay(result.Scenario),
		Lanes:  slices.Concat([]string{clientLane}, wholelab.Members, []string{consulLane}),
	}
	for _, e := range r.events {
		t.Events = append(t.Events, *e)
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
		t.Failure = &trace.Failure{At: r.latest, Happened: happened, Lesson: result.Scenario.Story()}
	}
	return t
}
