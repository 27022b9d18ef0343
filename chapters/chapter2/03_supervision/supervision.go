// Package supervision is the exercise Supervision: recovering from an actor's failure.
package supervision

import (
	"cmp"
	"math"
	"runtime/debug"
	"time"

	"github.com/protocluster/workshop/chapters/todo"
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
	// Add your fields here.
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
	// Add your code here.
	return &Supervisor{strategy: s}
}

// Decide returns the directive for a child that failed with reason. It follows the
// strategy's Decide function, with one exception: if the child has already been restarted
// MaxRestarts times in the last Within, a restart becomes a stop.
func (s *Supervisor) Decide(child string, reason error) actor.Directive {
	// Add your code here.
	return s.strategy.Decide(reason)
}

// Handle passes message to the child. If the child panics, Handle returns the resulting
// directive and the panic as an error. The message is never retried.
//
// Handle performs a restart itself: it delivers *actor.Restarting to the old instance,
// replaces it, and delivers *actor.Started to the new one. Stopping and escalating are
// left to the caller.
func (s *Supervisor) Handle(c *Child, message any) (actor.Directive, error) {
	// Add your code here.
	_ = try(c.Instance, message)
	return actor.DirectiveStop, todo.Error("2.3")
}
