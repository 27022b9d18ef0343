// Package observe is the exercise Observe: middleware that collects metrics.
package observe

import (
	"time"

	"github.com/protocluster/workshop/chapters/todo"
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
	// Add your fields here.
}

// New returns an empty Meter.
func New() *Meter {
	// Add your code here.
	return &Meter{}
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
	// Add your code here.
	return func(next actor.ReceiveFunc) actor.ReceiveFunc { return next }
}

// Event counts event if it is a dead letter. Subscribe it to the system's event stream.
func (m *Meter) Event(event any) {
	// Add your code here.
}

// Lost returns the number of dead letters so far.
func (m *Meter) Lost() int {
	// Add your code here.
	return 0
}

// Read returns the current metrics for a label. It returns an error if Middleware has
// never been called with that label.
func (m *Meter) Read(label string) (Stats, error) {
	// Add your code here.
	_ = own(label) // delete this line once you call own
	return Stats{}, todo.Error("2.6")
}
