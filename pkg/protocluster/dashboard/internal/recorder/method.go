package recorder

import (
	"reflect"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/display"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/dashboardpb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
)

// Reading is the name of the method that stands for an activation's reads from the database. Its
// Save is the time in the database, and its Encoding is the time spent on decoding.
const Reading = "(read)"

const (
	// maxMethods limits the methods of an entry, whose names are chosen by callers. The last one stands
	// for all further methods.
	maxMethods     = 32
	maxMethodBytes = 120

	starting, stopping, others = "(start)", "(stop)", "(others)"
)

// A method holds the timings of one method of an activation.
type method struct {
	name                           string
	calls, saves                   uint64
	at                             time.Duration // when the latest call ended
	queue, handler, encoding, save timing
	errors                         *errorCount  // nil if there have been none
	rows                           inspect.Rows // of the latest save that was slow, or no faster than the mean
	continuation                   bool         // it stands for the continuations of the method
}

// method returns the index of a method in e.methods, adding it if necessary. The caller must hold e.mu.
func (e *entry) method(name string, continuation bool) int {
	name = name[:min(len(name), maxMethodBytes)]
	for i := range e.methods {
		if m := &e.methods[i]; m.name == name && m.continuation == continuation {
			return i
		}
	}
	switch len(e.methods) {
	case maxMethods:
		return maxMethods - 1
	case maxMethods - 1:
		name, continuation = others, false
	}
	e.methods = slices.Concat(e.methods, []method{{name: name, continuation: continuation}}) // append would double the capacity
	return len(e.methods) - 1
}

// enter records that a handler has begun, and returns the index of its method.
func (e *entry) enter(name string, continuation bool, at time.Duration) uint8 {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.running, e.since, e.paused = uint8(e.method(name, continuation)+1), at, 0
	e.encoding, e.sealing, e.noted = 0, e.running, false
	m := &e.methods[e.running-1]
	m.save.latest = 0 // the call may have nothing to save
	m.errors.decay()
	return e.running - 1
}

// exit records that the handler of method i has ended. The caller must hold e.mu.
func (e *entry) exit(i uint8, waited, took time.Duration) {
	m := &e.methods[i]
	m.calls++
	m.at = e.since + took
	m.queue.add(waited, m.calls, m.at)
	m.handler.add(max(took-e.paused-e.encoding, 0), m.calls, m.at)
	m.encoding.add(e.encoding, m.calls, m.at)
	e.running = 0
}

// time runs a handler that does not count as a message.
func (j *Journal) time(e *entry, name string, continuation bool, waited time.Duration, handler func()) {
	began := time.Since(j.began)
	i := e.enter(name, continuation, began)
	defer func() {
		e.mu.Lock()
		defer e.mu.Unlock()
		e.exit(i, waited, time.Since(j.began)-began)
	}()
	handler()
}

func (j *Journal) entryOf(ctx actor.Context) *entry {
	id, _ := cluster.IdentityOf(ctx)
	j.mu.Lock()
	defer j.mu.Unlock()
	if e := j.active[id]; e != nil && e.pid == ctx.Self() {
		return e
	}
	return nil
}

// methodName returns the name under which a call is timed.
func (j *Journal) methodName(method string, message any) string {
	switch message.(type) {
	case *actor.Started:
		return starting
	case *actor.Stopping, *actor.Stopped:
		return stopping
	}
	if method != "" {
		return method
	}
	return *j.nameOf(message)
}

// nameOf returns the interned name of the message's type.
func (j *Journal) nameOf(message any) *string {
	t := reflect.TypeOf(message)
	if name, ok := j.types.Load(t); ok {
		return name.(*string)
	}
	text := "nil"
	if t != nil {
		text = t.String()
	}
	name, _ := j.types.LoadOrStore(t, &text)
	return name.(*string)
}

func (m *method) label() string {
	if m.continuation {
		return m.name + " (continuation)"
	}
	return m.name
}

func (m *method) snapshot(now time.Duration) *dashboardpb.Method {
	s := &dashboardpb.Method{Name: display.Field(m.label()), Continuation: m.continuation, Calls: m.calls, Saves: m.saves,
		Age: int64(now - m.at), Rows: snapshotRows(m.rows),
		Queue: m.queue.snapshot(now), Handler: m.handler.snapshot(now), Encoding: m.encoding.snapshot(now), Save: m.save.snapshot(now)}
	if c := m.errors; c != nil {
		s.Errors, s.ErrorShare, s.ErrorAge, s.Error = c.n, c.share, int64(now-c.at), display.Field(c.latest)
	}
	return s
}
