package inspect

import (
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// A Status describes an identity on one node.
type Status struct {
	Starting bool // it has an activation that has not finished starting
	Queued   int  // messages that wait for the activation
	Failure  StartFailure
}

// StatusOf returns the status of id, which is zero until the node has started.
func (n *Node) StatusOf(id Identity) Status {
	if status := n.Status.Load(); status != nil {
		return (*status)(id)
	}
	return Status{}
}

// A StartFailure describes the failed starts of an identity since its last successful one.
type StartFailure struct {
	Times int // zero if there have been none
	Last  time.Time
	Error string
}

// TimersKey is the key of a [Timers] in the Props of a kind whose calls are timed.
type TimersKey struct{}

// Timers provides the timers of a node's activations.
type Timers interface {
	// Timer returns the timer of the activation that ctx belongs to, or nil.
	Timer(ctx actor.Context) Timer
}

// A Timer records the saves of one activation. Any goroutine may call it.
type Timer interface {
	// Saving records that a save has begun.
	Saving()
	// Ended records that the save has ended, and whether the running handler has waited for it.
	Ended(took time.Duration, paused bool)
	// Saved records that a call has waited for that save, which ended with err. The method is empty if the
	// type of the message determines it.
	Saved(method string, message any, took time.Duration, err error)
}
