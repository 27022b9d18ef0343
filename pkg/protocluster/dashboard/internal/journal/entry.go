package journal

import (
	"container/list"
	"sync"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/inspect"
)

// maxMessages is the number of messages that an entry remembers.
const maxMessages = 8

// End describes how an activation ended.
type End uint8

// The ways in which an activation can end.
const (
	Stopped End = iota // it stopped itself, was idle, or moved to another member
	Dropped            // its member lost ownership, so it could not save
	Drained            // its member was leaving
	Failed             // it did not finish starting
)

// An entry is the record of one activation.
type entry struct {
	id       cluster.Identity
	serial   uint64
	hash     uint64
	token    actor.Token
	pid      *actor.PID
	view     uint64        // epoch of the node's view at activation
	began    time.Duration // like all times here, relative to Journal.began
	over     bool          // guarded by Journal.mu, as are gone and end
	gone     time.Duration
	end      End
	stopping atomic.Bool

	mu       sync.Mutex
	handled  uint64
	last     []message // ring buffer; message n is at n % maxMessages
	methods  []method
	running  uint8         // 1 + the index of the method whose handler is running, or 0
	since    time.Duration // when that handler began
	paused   time.Duration // how long it has waited for the database
	encoding time.Duration // how long it has encoded the state
	sealing  uint8         // like running, but set until the state has been encoded after the handler
	noted    bool          // that handler was the newest message's
	saves    saves
	waits    *list.List // of *wait, oldest first; nil if there have been none
}

type message struct {
	name     *string
	at, took time.Duration
	waited   float32 // seconds, as are paused and saved
	paused   float32 // the part of took that went to the database and to encoding
	saved    float32 // in saves, during and after the handler
	encoded  float32 // in encoding the state, during and after the handler
	method   uint8   // index in entry.methods
	finished bool    // its save after the handler has been counted
	asked    bool
	posted   bool
	panicked bool
}

func (e *entry) strict() bool { return e.token != (actor.Token{}) }

// note records that the running handler has finished with m.
func (e *entry) note(m message, waited time.Duration) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.exit(m.method, waited, m.took)
	m.waited, m.paused, m.saved = seconds(waited), seconds(e.paused+e.encoding), seconds(e.paused)
	m.encoded, e.noted = seconds(e.encoding), true
	if len(e.last) < maxMessages {
		e.last = append(e.last, m)
	} else {
		e.last[e.handled%maxMessages] = m
	}
	e.handled++
}

// An Activation is a snapshot of one activation.
type Activation struct {
	Serial  uint64 // unique within the journal
	Token   actor.Token
	View    uint64 // epoch of the member's view at activation
	Age     time.Duration
	Over    bool
	Gone    time.Duration // time since it ended
	End     End
	Handled uint64
	Last    []Message // newest first
	Methods []Method
	Running string        // the method whose handler is running, if any
	Ran     time.Duration // for how long it has run
	Paused  time.Duration // the part of Ran that went to saves
	Waits   []Wait        // the oldest pending continuations, oldest first
	Waiting int           // the number of all of them

	Saving     time.Duration // for how long a save has been in progress
	SavingRows inspect.Rows  // of that save
	Saved      bool          // its latest save succeeded
	Unsaved    string        // why a save has failed, if one has
	UnsavedAge time.Duration // time since then
	Consumed   []string      // IDs of the first posted messages that have been handled, and wait for state.Save
}

// A Message describes a handled message, without its content.
type Message struct {
	Type      string
	Method    string
	Age, Took time.Duration
	Waited    time.Duration // in the mailbox
	Paused    time.Duration // the part of Took that went to the database and to encoding
	Saved     time.Duration // in saves, during and after the handler
	Encoded   time.Duration // in encoding the state, during and after the handler
	Posted    bool          // it came from the outbox, or is a scheduled call
	Asked     bool          // it was a request
	Panicked  bool
}

// activation returns a snapshot of e. The caller must hold Journal.mu.
func (e *entry) activation(now time.Duration) Activation {
	a := Activation{Serial: e.serial, Token: e.token, View: e.view, Age: now - e.began, Over: e.over, End: e.end}
	if a.Over {
		a.Gone = now - e.gone
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	a.Handled = e.handled
	for i := range uint64(len(e.last)) {
		m := e.last[(e.handled-1-i)%maxMessages]
		a.Last = append(a.Last, Message{Type: *m.name, Method: e.methods[m.method].name, Age: now - m.at, Took: m.took,
			Waited: duration(m.waited), Paused: duration(m.paused), Saved: duration(m.saved), Encoded: duration(m.encoded),
			Posted: m.posted, Asked: m.asked, Panicked: m.panicked})
	}
	for i := range e.methods {
		a.Methods = append(a.Methods, e.methods[i].snapshot(now))
	}
	if e.saves.active {
		a.Saving, a.SavingRows = now-e.saves.since, e.saves.rows
	}
	if e.running != 0 {
		a.Running, a.Ran = e.methods[e.running-1].label(), now-e.since
		a.Paused = min(e.paused+e.encoding+a.Saving, a.Ran)
	}
	if f := e.saves.failure; f != nil {
		a.Unsaved, a.UnsavedAge = f.why, now-f.at
	}
	a.Saved, a.Consumed = e.saves.succeeded, e.saves.consumed
	a.Waits, a.Waiting = e.pending(now)
	return a
}
