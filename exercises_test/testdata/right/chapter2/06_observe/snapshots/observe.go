// Package observe is the exercise Observe.
package observe

import (
	"errors"
	"maps"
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

// Meter holds an immutable map that is replaced on every update.
type Meter struct {
	now  atomic.Pointer[map[string]Stats]
	dead atomic.Int32
}

// New returns a Meter.
func New() *Meter {
	m := new(Meter)
	m.now.Store(&map[string]Stats{})
	return m
}

func (m *Meter) change(sort string, f func(s *Stats)) {
	for {
		old := m.now.Load()
		next := maps.Clone(*old)
		s := next[sort]
		f(&s)
		next[sort] = s
		if m.now.CompareAndSwap(old, &next) {
			return
		}
	}
}

// Middleware recovers from a panic, counts it, and panics again with the same value.
func (m *Meter) Middleware(sort string) func(next actor.ReceiveFunc) actor.ReceiveFunc {
	m.change(sort, func(*Stats) {})
	return func(next actor.ReceiveFunc) actor.ReceiveFunc {
		return func(ctx actor.Context) {
			began, message := time.Now(), ctx.Message()
			defer func() {
				reason, took := recover(), time.Since(began)
				m.change(sort, func(s *Stats) {
					if _, ok := message.(*actor.Started); ok {
						s.Living++
					}
					if _, ok := message.(*actor.Restarting); ok {
						s.Living--
					}
					if _, ok := message.(*actor.Stopped); ok {
						s.Living--
					}
					if !own(message) {
						s.Handled++
						s.Busy += took
					}
					if reason != nil {
						s.Failed++
					}
				})
				if reason != nil {
					panic(reason)
				}
			}()
			next(ctx)
		}
	}
}

// Event counts dead letters.
func (m *Meter) Event(event any) {
	if _, ok := event.(*actor.DeadLetter); ok {
		m.dead.Add(1)
	}
}

// Lost returns the number of dead letters.
func (m *Meter) Lost() int { return int(m.dead.Load()) }

// Read returns the metrics from the latest map.
func (m *Meter) Read(sort string) (s Stats, err error) {
	s, ok := (*m.now.Load())[sort]
	if !ok {
		err = errors.New("unknown label: " + sort)
	}
	return s, err
}
