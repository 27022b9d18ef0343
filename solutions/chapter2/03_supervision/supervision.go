// Package supervision is the exercise Supervision: recovering from an actor's failure.
package supervision

import (
	"cmp"
	"math"
	"runtime/debug"
	"slices"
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

// Supervisor supervises the children of one actor. Its methods may be called concurrently
// for different children, but not for the same child.
type Supervisor struct {
	strategy actor.Strategy

	mu       sync.Mutex
	restarts map[string][]time.Time // keyed by child name; guarded by mu
}

// New returns a Supervisor with the given strategy. Only the fields Decide, MaxRestarts
// and Within are used. Their zero values select the same defaults as in package actor.
func New(s actor.Strategy) *Supervisor {
	s.MaxRestarts, s.Within = cmp.Or(s.MaxRestarts, 10), cmp.Or(s.Within, 10*time.Second)
	if s.MaxRestarts < 0 {
		s.MaxRestarts = math.MaxInt
	}
	if s.Decide == nil {
		s.Decide = func(error) actor.Directive { return actor.DirectiveRestart }
	}
	return &Supervisor{strategy: s, restarts: map[string][]time.Time{}}
}

// Decide returns the directive for a child that failed with reason. It follows the
// strategy's Decide function, with one exception: if the child has already been restarted
// MaxRestarts times in the last Within, a restart becomes a stop.
func (s *Supervisor) Decide(child string, reason error) actor.Directive {
	d := s.strategy.Decide(reason)
	if d != actor.DirectiveRestart {
		return d
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	now := time.Now()
	recent := slices.DeleteFunc(s.restarts[child], func(t time.Time) bool { return now.Sub(t) > s.strategy.Within })
	if len(recent) >= s.strategy.MaxRestarts {
		delete(s.restarts, child)
		return actor.DirectiveStop
	}
	s.restarts[child] = append(recent, now)
	return d
}

// Handle passes message to the child. If the child panics, Handle returns the resulting
// directive and the panic as an error. The message is never retried.
//
// Handle performs a restart itself: it delivers *actor.Restarting to the old instance,
// replaces it, and delivers *actor.Started to the new one. Stopping and escalating are
// left to the caller.
func (s *Supervisor) Handle(c *Child, message any) (actor.Directive, error) {
	reason := try(c.Instance, message)
	if reason == nil {
		return actor.DirectiveResume, nil
	}
	d := s.Decide(c.Name, reason)
	if d == actor.DirectiveRestart {
		_ = try(c.Instance, &actor.Restarting{}) // the instance is replaced even if this panics
		c.Instance = c.Produce()
		if next, err := s.Handle(c, &actor.Started{}); err != nil {
			d = next
		}
	}
	return d, reason
}
