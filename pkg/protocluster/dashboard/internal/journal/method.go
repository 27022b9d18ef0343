package journal

import (
	"reflect"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/inspect"
)

const (
	// maxMethods limits the methods of an entry, whose names are chosen by callers. The last one stands
	// for all further methods.
	maxMethods     = 32
	maxMethodBytes = 120
	// recent is the number of samples that dominate a mean.
	recent = 8

	starting, stopping, others = "(start)", "(stop)", "(others)"
)

// A method holds the timings of one method of an activation.
type method struct {
	name                 string
	calls, saves         uint64
	queue, handler, save timing
	continuation         bool // it stands for the continuations of the method
}

// A timing summarizes durations, in seconds.
type timing struct{ mean, longest float32 }

// add records the nth sample. Older samples lose weight exponentially, so that a slowdown shows after
// any number of fast calls.
func (t *timing) add(d time.Duration, n uint64) {
	seconds := float32(d) / float32(time.Second)
	if t.mean += (seconds - t.mean) / float32(min(n, recent)); t.mean < 1e-9 {
		t.mean = 0 // denormal numbers are slow
	}
	t.longest = max(t.longest, seconds)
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
	return e.running - 1
}

// exit records that the handler of method i has ended. The caller must hold e.mu.
func (e *entry) exit(i uint8, waited, took time.Duration) {
	m := &e.methods[i]
	m.calls++
	m.queue.add(waited, m.calls)
	m.handler.add(max(took-e.paused, 0), m.calls)
	e.running = 0
}

// time runs a handler that does not count as a message.
func (j *Journal) time(e *entry, name string, continuation bool, handler func()) {
	began := time.Since(j.began)
	i := e.enter(name, continuation, began)
	defer func() {
		e.mu.Lock()
		defer e.mu.Unlock()
		e.exit(i, 0, time.Since(j.began)-began)
	}()
	handler()
}

// Reenter is reentry middleware that times the continuations of messages.
func (j *Journal) Reenter(ctx actor.Context, then actor.Continuation) actor.Continuation {
	if _, ok := ctx.Message().(*actor.Started); ok { // package state registers its own continuations with that context
		return then
	}
	e := j.entryOf(ctx)
	if e == nil {
		return then
	}
	name := j.methodName(ctx.Method(), ctx.Message())
	return func(value any, err error) { j.time(e, name, true, func() { then(value, err) }) }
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
	case *actor.Stopping:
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

// Timer implements inspect.Timers.
func (j *Journal) Timer(ctx actor.Context) inspect.Timer {
	if e := j.entryOf(ctx); e != nil {
		return timer{j, e}
	}
	return nil
}

type timer struct {
	journal *Journal
	entry   *entry
}

// Saved implements inspect.Timer.
func (t timer) Saved(method string, message any, took time.Duration, err error) {
	e, name := t.entry, t.journal.methodName(method, message)
	if err != nil {
		e.unsaved.Store(new(err.Error()))
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	m := &e.methods[e.method(name, false)]
	m.saves++
	m.save.add(took, m.saves)
}

// Paused implements inspect.Timer.
func (t timer) Paused(took time.Duration) {
	t.entry.mu.Lock()
	defer t.entry.mu.Unlock()
	t.entry.paused += took
}

// A Method is a snapshot of the timings of one method.
type Method struct {
	Name                 string
	Calls, Saves         uint64
	Queue, Handler, Save Timing
}

// A Timing summarizes durations.
type Timing struct {
	Recent  time.Duration // mean of about the last eight
	Longest time.Duration // since the activation started
}

func (m *method) label() string {
	if m.continuation {
		return m.name + " (continuation)"
	}
	return m.name
}

func (m *method) snapshot() Method {
	return Method{m.label(), m.calls, m.saves, m.queue.snapshot(), m.handler.snapshot(), m.save.snapshot()}
}

func (t timing) snapshot() Timing { return Timing{duration(t.mean), duration(t.longest)} }

func duration(seconds float32) time.Duration {
	return time.Duration(float64(seconds) * float64(time.Second)).Round(time.Microsecond)
}
