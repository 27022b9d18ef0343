// Package remotespawn is the exercise Remote spawn: spawning actors on behalf of other nodes.
package remotespawn

import (
	"errors"

	"github.com/protocluster/workshop/chapters/todo"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// Request asks a node to spawn an actor. It may be delivered more than once.
type Request struct {
	ID   string // unique to this request, and the same in every retry
	Kind string
	Name string // the actor's name, or "" to let the node generate one
}

// ErrUnknownKind reports that a kind is not registered for remote spawning.
var ErrUnknownKind = errors.New("remotespawn: unknown kind")

// System starts actors. It is implemented by *actor.System.
type System interface {
	// SpawnNamed starts an actor with the given name, or with a generated name if name is
	// "". If the name is taken, the error matches actor.ErrNameTaken.
	SpawnNamed(props *actor.Props, name string) (*actor.PID, error)
}

// Activator spawns the actors that other nodes request. Only one actor uses it, so it
// does not need to be safe for concurrent use.
type Activator struct {
	address string                  // the address at which other nodes reach this one
	system  System                  // this node's actor system
	kinds   map[string]*actor.Props // the kinds that other nodes may spawn
	// Add your fields here.
}

// New returns an Activator for the node at address.
func New(address string, system System, kinds map[string]*actor.Props) *Activator {
	// Add your code here.
	return &Activator{address: address, system: system, kinds: kinds}
}

// Spawn starts an actor of kind r.Kind and returns a PID that is valid on every node.
// Spawn is idempotent: a duplicate of a successful request returns the same PID.
//
// If the kind is not registered, the error matches [ErrUnknownKind] and names the kind.
// Errors from the System are passed on. A failed request may be retried.
func (a *Activator) Spawn(r Request) (*actor.PID, error) {
	return nil, todo.Error("3.6")
}
