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

// Supervisor gives each child a restart budget, which a timer replenishes.
type Supervisor struct {
	strategy actor.Strategy
	mu       sync.RWMutex
	spent    map[string]int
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
	return &Supervisor{strategy: s, spent: make(map[string]int)}
}

// Decide charges each restart to the child's budget.
func (s *Supervisor) Decide(child string, reason error) actor.Directive {
	switch d := s.strategy.Decide(reason); d {
	case actor.DirectiveRestart:
		if !s.spend(child) {
			return actor.DirectiveStop
		}
		return d
	default:
		return d
	}
}

func (s *Supervisor) spend(child string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.spent[child] == s.strategy.MaxRestarts {
		return false
	}
	s.spent[child]++
	time.AfterFunc(s.strategy.Within, func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.spent[child]--; s.spent[child] == 0 {
			delete(s.spent, child)
		}
	})
	return true
}

// Handle passes message to the child.
func (s *Supervisor) Handle(c *Child, message any) (actor.Directive, error) {
	reason := try(c.Instance, message)
	if reason == nil {
		return actor.DirectiveResume, nil
	}
	became := s.Decide(c.Name, reason)
	for became == actor.DirectiveRestart {
		_ = try(c.Instance, &actor.Restarting{})
		c.Instance = c.Produce()
		again := try(c.Instance, &actor.Started{})
		if again == nil {
			break
		}
		became = s.Decide(c.Name, again)
	}
	return became, reason
}
