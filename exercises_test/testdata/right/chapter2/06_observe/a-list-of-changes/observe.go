// Package observe is the exercise Observe.
package observe

import (
	"fmt"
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

// Meter keeps its Stats in a channel and applies deltas to them.
type Meter struct{ state chan state }

type state struct {
	sorts map[string]Stats
	lost  int
}

// New returns a Meter.
func New() *Meter {
	m := &Meter{make(chan state, 1)}
	m.state <- state{sorts: map[string]Stats{}}
	return m
}

func (m *Meter) add(sort string, d Stats, lost int) {
	now := <-m.state
	if sort != "" {
		s := now.sorts[sort]
		now.sorts[sort] = Stats{s.Living + d.Living, s.Handled + d.Handled, s.Failed + d.Failed, s.Busy + d.Busy}
	}
	now.lost += lost
	m.state <- now
}

// Middleware applies one delta per message.
func (m *Meter) Middleware(sort string) func(next actor.ReceiveFunc) actor.ReceiveFunc {
	m.add(sort, Stats{}, 0)
	return func(next actor.ReceiveFunc) actor.ReceiveFunc {
		return func(ctx actor.Context) {
			change := Stats{Failed: 1}
			began := time.Now()
			defer func() {
				switch message := ctx.Message(); message.(type) {
				case *actor.Started:
					change.Living = 1
				case *actor.Restarting, *actor.Stopped:
					change.Living = -1
				default:
					if !own(message) {
						change.Handled, change.Busy = 1, time.Since(began)
					}
				}
				m.add(sort, change, 0)
			}()
			next(ctx)
			change.Failed = 0
		}
	}
}

// Event counts dead letters.
func (m *Meter) Event(event any) {
	if _, ok := event.(*actor.DeadLetter); ok {
		m.add("", Stats{}, 1)
	}
}

// Lost returns the number of dead letters.
func (m *Meter) Lost() int {
	now := <-m.state
	defer func() { m.state <- now }()
	return now.lost
}

// Read returns a copy of the metrics for a label.
func (m *Meter) Read(sort string) (Stats, error) {
	now := <-m.state
	defer func() { m.state <- now }()
	if s, ok := now.sorts[sort]; ok {
		return s, nil
	}
	return Stats{}, fmt.Errorf("no middleware for label %q", sort)
}
