package recorder

import (
	"container/list"
	"sync"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/display"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/dashboardpb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
)

// maxMessages is the number of messages that an entry remembers.
const maxMessages = 8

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
	end      dashboardpb.End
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

// snapshot describes e. The caller must hold Journal.mu.
func (e *entry) snapshot(now time.Duration) *dashboardpb.Activation {
	a := &dashboardpb.Activation{Serial: e.serial, Epoch: e.token.Epoch, Counter: e.token.Counter, View: e.view,
		Age: int64(now - e.began), Over: e.over, End: e.end}
	if e.over {
		a.Gone = int64(now - e.gone)
	}

	e.mu.Lock()
	defer e.mu.Unlock()
	a.Handled = e.handled
	for i := range uint64(len(e.last)) {
		m := e.last[(e.handled-1-i)%maxMessages]
		a.Last = append(a.Last, &dashboardpb.Message{Type: *m.name, Method: display.Field(e.methods[m.method].name),
			Age: int64(now - m.at), Took: int64(m.took), Posted: m.posted, Asked: m.asked, Panicked: m.panicked,
			Waited: nanoseconds(m.waited), Paused: nanoseconds(m.paused), Saved: nanoseconds(m.saved), Encoded: nanoseconds(m.encoded)})
	}
	for i := range e.methods {
		a.Methods = append(a.Methods, e.methods[i].snapshot(now))
	}
	if e.saves.active {
		a.Saving, a.SavingRows = int64(now-e.saves.since), snapshotRows(e.saves.rows)
	}
	if e.running != 0 {
		a.Running, a.Ran = display.Field(e.methods[e.running-1].label()), int64(now-e.since)
		a.Paused = min(int64(e.paused+e.encoding)+a.Saving, a.Ran)
	}
	if f := e.saves.failure; f != nil {
		a.Unsaved, a.UnsavedAge = display.Field(f.why), int64(now-f.at)
	}
	if e.saves.loaded {
		a.Version = new(e.saves.version)
	}
	a.Saved, a.Consumed = e.saves.succeeded, e.saves.consumed
	a.Waits, a.Waiting = e.pending(now)
	return a
}

func snapshotRows(r inspect.Rows) *dashboardpb.Rows {
	return &dashboardpb.Rows{Messages: r.Messages, Events: r.Events, Reminders: r.Reminders}
}
