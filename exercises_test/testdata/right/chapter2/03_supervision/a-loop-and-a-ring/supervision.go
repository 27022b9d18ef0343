// Package supervision is the exercise Supervision.
package supervision

import (
	"runtime/debug"
	"sync"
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

// Supervisor keeps a ring buffer of each child's latest restarts. The limit is reached
// when the buffer is full and its oldest entry is still inside the window.
type Supervisor struct {
	actor.Strategy
	rings sync.Map
}

type ring struct {
	times []time.Time
	next  int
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
	return &Supervisor{Strategy: s}
}

// Decide consults the strategy, then the ring buffer.
func (s *Supervisor) Decide(child string, reason error) actor.Directive {
	d := s.Strategy.Decide(reason)
	if d != actor.DirectiveRestart || s.MaxRestarts < 0 {
		return d
	}
	found, _ := s.rings.LoadOrStore(child, &ring{times: make([]time.Time, s.MaxRestarts)})
	r := found.(*ring)
	if oldest := r.times[r.next]; !oldest.IsZero() && time.Since(oldest) <= s.Within {
		return actor.DirectiveStop
	}
	r.times[r.next] = time.Now()
	r.next = (r.next + 1) % len(r.times)
	return d
}

// Handle loops until an instance starts or the directive is not a restart.
func (s *Supervisor) Handle(c *Child, message any) (actor.Directive, error) {
	first, became := try(c.Instance, message), actor.DirectiveResume
	for reason := first; reason != nil; {
		became = s.Decide(c.Name, reason)
		if became != actor.DirectiveRestart {
			break
		}
		try(c.Instance, &actor.Restarting{})
		c.Instance = c.Produce()
		reason = try(c.Instance, &actor.Started{})
	}
	return became, first
}
