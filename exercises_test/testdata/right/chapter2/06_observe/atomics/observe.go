// Package observe is the exercise Observe.
package observe

import (
	"errors"
	"sync"
	"sync/atomic"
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

// own reports whether message comes from the actor system rather than from a user.
func own(message any) bool {
	switch message.(type) {
	case *actor.Started, *actor.Restarting, *actor.Stopping, *actor.Stopped, *actor.Terminated, *actor.ReceiveTimeout:
		return true
	}
	return false
}

// Meter uses atomic counters instead of a lock.
type Meter struct {
	sorts sync.Map
	lost  atomic.Int64
}

type numbers struct{ living, handled, failed, busy atomic.Int64 }

// New returns a Meter.
func New() *Meter { return &Meter{} }

// Middleware records metrics for each message.
func (m *Meter) Middleware(sort string) func(next actor.ReceiveFunc) actor.ReceiveFunc {
	found, _ := m.sorts.LoadOrStore(sort, new(numbers))
	n, _ := found.(*numbers)
	return func(next actor.ReceiveFunc) actor.ReceiveFunc {
		return func(ctx actor.Context) {
			switch ctx.Message().(type) {
			case *actor.Started:
				n.living.Add(1)
			case *actor.Stopped, *actor.Restarting:
				n.living.Add(-1)
			}
			failed := int64(1)
			defer func() { n.failed.Add(failed) }()
			if !own(ctx.Message()) {
				defer func(began time.Time) { n.handled.Add(1); n.busy.Add(int64(time.Since(began))) }(time.Now())
			}
			next(ctx)
			failed = 0
		}
	}
}

// Event counts dead letters.
func (m *Meter) Event(event any) {
	switch event.(type) {
	case *actor.DeadLetter:
		m.lost.Add(1)
	}
}

// Lost returns the number of dead letters.
func (m *Meter) Lost() int { return int(m.lost.Load()) }

// Read loads the counters for a label.
func (m *Meter) Read(sort string) (Stats, error) {
	found, ok := m.sorts.Load(sort)
	if !ok {
		return Stats{}, errors.New("no such label")
	}
	n, _ := found.(*numbers)
	return Stats{int(n.living.Load()), int(n.handled.Load()), int(n.failed.Load()), time.Duration(n.busy.Load())}, nil
}
