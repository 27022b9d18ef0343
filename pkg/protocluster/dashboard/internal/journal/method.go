package journal

import (
	"reflect"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// Slow is the time in a queue, a handler or a save from which a call counts as slow.
const Slow = 100 * time.Millisecond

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
type timing struct {
	mean, longest float32
	slow          float32 // the latest slow sample
	recovered     bool    // a fast sample has followed it
	slowAt        time.Duration
}

// add records the nth sample, which ended at now. Older samples lose weight exponentially, so that a
// slowdown shows after any number of fast calls.
func (t *timing) add(d time.Duration, n uint64, now time.Duration) {
	sample := seconds(d)
	if t.mean += (sample - t.mean) / float32(min(n, recent)); t.mean < 1e-9 {
		t.mean = 0 // denormal numbers are slow
	}
	t.longest = max(t.longest, sample)
	if t.recovered = d < Slow; !t.recovered {
		t.slow, t.slowAt = sample, now
	}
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
	m.queue.add(waited, m.calls, e.since+took)
	m.handler.add(max(took-e.paused, 0), m.calls, e.since+took)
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

	Slow      time.Duration // the latest slow sample, or zero
	SlowAge   time.Duration // time since then
	Recovered bool          // a fast sample has followed it
}

func (m *method) label() string {
	if m.continuation {
		return m.name + " (continuation)"
	}
	return m.name
}

func (m *method) snapshot(now time.Duration) Method {
	return Method{m.label(), m.calls, m.saves, m.queue.snapshot(now), m.handler.snapshot(now), m.save.snapshot(now)}
}

func (t *timing) snapshot(now time.Duration) Timing {
	s := Timing{Recent: duration(t.mean), Longest: duration(t.longest)}
	if t.slow > 0 {
		s.Slow, s.SlowAge, s.Recovered = duration(t.slow), now-t.slowAt, t.recovered
	}
	return s
}

func seconds(d time.Duration) float32 { return float32(d) / float32(time.Second) }

func duration(seconds float32) time.Duration {
	return time.Duration(float64(seconds) * float64(time.Second)).Round(time.Microsecond)
}
