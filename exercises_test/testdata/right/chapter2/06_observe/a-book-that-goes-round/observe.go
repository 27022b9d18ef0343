// Package observe is the exercise Observe.
package observe

import (
	"errors"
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

// book holds the counts.
type book struct {
	sorts map[string]Stats
	lost  int
}

// Meter keeps its counts in a channel. Receiving them grants exclusive access.
type Meter struct {
	book chan book
}

// New returns a Meter.
func New() *Meter {
	m := &Meter{make(chan book, 1)}
	m.book <- book{sorts: make(map[string]Stats)}
	return m
}

// own reports whether message comes from the actor system rather than from a user.
func own(message any) bool {
	switch message.(type) {
	case *actor.Started, *actor.Restarting, *actor.Stopping, *actor.Stopped, *actor.Terminated, *actor.ReceiveTimeout:
		return true
	}
	return false
}

func (m *Meter) update(sort string, f func(*Stats)) {
	b := <-m.book
	s := b.sorts[sort]
	f(&s)
	b.sorts[sort] = s
	m.book <- b
}

// Middleware records metrics for each message.
func (m *Meter) Middleware(sort string) func(next actor.ReceiveFunc) actor.ReceiveFunc {
	m.update(sort, func(*Stats) {})
	return func(next actor.ReceiveFunc) actor.ReceiveFunc {
		return func(ctx actor.Context) {
			message := ctx.Message()
			if !own(message) {
				t := time.Now()
				defer func() {
					took := time.Since(t)
					m.update(sort, func(s *Stats) { s.Handled++; s.Busy += took })
				}()
			}
			if _, ok := message.(*actor.Started); ok {
				m.update(sort, func(s *Stats) { s.Living++ })
			}
			defer func() {
				reason := recover()
				if reason != nil {
					m.update(sort, func(s *Stats) { s.Failed++ })
					defer panic(reason)
				}
				switch message.(type) {
				case *actor.Restarting, *actor.Stopped:
					m.update(sort, func(s *Stats) { s.Living-- })
				}
			}()
			next(ctx)
		}
	}
}

// Event counts dead letters.
func (m *Meter) Event(event any) {
	switch event.(type) {
	case *actor.DeadLetter:
		b := <-m.book
		b.lost++
		m.book <- b
	}
}

// Lost returns the number of dead letters.
func (m *Meter) Lost() int {
	b := <-m.book
	defer func() { m.book <- b }()
	return b.lost
}

// Read returns the metrics for a label.
func (m *Meter) Read(sort string) (Stats, error) {
	b := <-m.book
	defer func() { m.book <- b }()
	if s, ok := b.sorts[sort]; ok {
		return s, nil
	}
	return Stats{}, errors.New("unknown label " + sort)
}
