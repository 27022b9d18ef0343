// Package supervision is the exercise Supervision.
package supervision

import (
	"runtime/debug"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// Instance is the state and behavior of an actor between restarts. It fails by panicking.
type Instance func(message any)

// try passes message to i. If i panics, try recovers and returns the panic as an error.
func try(i Instance, message any) (reason error) {
	defer func() {
		if v := recover(); v != nil {
			reason = &actor.PanicError{Value: v, Stack: string(debug.Stack())}
		}
	}()
	i(message)
	return nil
}

// Child is a supervised actor.
type Child struct {
	Name     string
	Instance Instance        // the current instance
	Produce  func() Instance // creates a new instance with fresh state
}

// Supervisor keeps its state in a channel. Receiving the state grants exclusive access to
// it.
type Supervisor struct {
	strategy actor.Strategy
	books    chan map[string][]time.Time
}

// New returns a Supervisor.
func New(s actor.Strategy) *Supervisor {
	if s.MaxRestarts == 0 {
		s.MaxRestarts = 10
	}
	if s.Within == 0 {
		s.Within = 10 * time.Second
	}
	if s.Decide == nil {
		s.Decide = func(error) actor.Directive { return actor.DirectiveRestart }
	}
	by := &Supervisor{s, make(chan map[string][]time.Time, 1)}
	by.books <- map[string][]time.Time{}
	return by
}

// Decide records each restart.
func (s *Supervisor) Decide(child string, reason error) actor.Directive {
	directive := s.strategy.Decide(reason)
	if directive == actor.DirectiveRestart {
		books := <-s.books
		defer func() { s.books <- books }()
		left := s.strategy.MaxRestarts
		for _, at := range books[child] {
			if time.Since(at) <= s.strategy.Within {
				left--
			}
		}
		if left == 0 {
			return actor.DirectiveStop
		}
		books[child] = append(books[child], time.Now())
	}
	return directive
}

// Handle passes message to the child.
func (s *Supervisor) Handle(c *Child, message any) (directive actor.Directive, reason error) {
	if reason = try(c.Instance, message); reason == nil {
		return
	}
	directive = s.Decide(c.Name, reason)
	if directive != actor.DirectiveRestart {
		return
	}
	_ = try(c.Instance, new(actor.Restarting))
	c.Instance = c.Produce()
	again, failed := s.Handle(c, new(actor.Started))
	if failed != nil {
		directive = again
	}
	return
}
