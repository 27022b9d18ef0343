// Package observe is the exercise Observe: middleware that collects metrics.
package observe

import (
	"fmt"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// Stats holds the metrics for all actors with the same label.
type Stats struct {
	Living  int           // actors that have started and not yet stopped; unaffected by restarts
	Handled int           // user messages handled, including those that caused a panic
	Failed  int           // messages of any type that caused a panic
	Busy    time.Duration // total time spent on the messages counted in Handled
}

// Meter collects metrics about actors. It is safe for concurrent use.
type Meter struct {
	mu     sync.Mutex
	labels map[string]*Stats // guarded by mu
	lost   int               // guarded by mu
}

// New returns an empty Meter.
func New() *Meter {
	return &Meter{labels: map[string]*Stats{}}
}

// own reports whether message comes from the actor system rather than from a user.
func own(message any) bool {
	switch message.(type) {
	case *actor.Started, *actor.Restarting, *actor.Stopping, *actor.Stopped, *actor.Terminated, *actor.ReceiveTimeout:
		return true
	}
	return false
}

// Middleware returns middleware for [actor.WithReceiverMiddleware] that records metrics
// under the given label. Several Props may share a label.
//
// The middleware is transparent: it does not make actors wait for each other, and panics
// reach their supervisors unchanged.
func (m *Meter) Middleware(label string) func(next actor.ReceiveFunc) actor.ReceiveFunc {
	m.mu.Lock()
	defer m.mu.Unlock()
	stats := m.labels[label]
	if stats == nil {
		stats = new(Stats)
		m.labels[label] = stats
	}
	return func(next actor.ReceiveFunc) actor.ReceiveFunc {
		return func(ctx actor.Context) {
			began, failed := time.Now(), true
			defer func() { m.count(stats, ctx.Message(), time.Since(began), failed) }()
			next(ctx)
			failed = false
		}
	}
}

func (m *Meter) count(s *Stats, message any, took time.Duration, failed bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	switch message.(type) {
	case *actor.Started:
		s.Living++
	case *actor.Restarting, *actor.Stopped:
		s.Living-- // a Started follows each Restarting
	}
	if !own(message) {
		s.Handled++
		s.Busy += took
	}
	if failed {
		s.Failed++
	}
}

// Event counts event if it is a dead letter. Subscribe it to the system's event stream.
func (m *Meter) Event(event any) {
	if _, dead := event.(*actor.DeadLetter); dead {
		m.mu.Lock()
		defer m.mu.Unlock()
		m.lost++
	}
}

// Lost returns the number of dead letters so far.
func (m *Meter) Lost() int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.lost
}

// Read returns the current metrics for a label. It returns an error if Middleware has
// never been called with that label.
func (m *Meter) Read(label string) (Stats, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if s := m.labels[label]; s != nil {
		return *s, nil
	}
	return Stats{}, fmt.Errorf("observe: no middleware for label %q", label)
}
