// Package remotespawn is the exercise Remote spawn.
package remotespawn

import (
	"errors"
	"strconv"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// Request asks a node to spawn an actor.
type Request struct {
	ID   string
	Kind string
	Name string
}

// ErrUnknownKind reports that a kind is not registered for remote spawning.
var ErrUnknownKind = errors.New("remotespawn: unknown kind")

// System starts actors.
type System interface {
	SpawnNamed(props *actor.Props, name string) (*actor.PID, error)
}

// Activator records the name that each request took, and generates names itself.
type Activator struct {
	address string
	system  System
	kinds   map[string]*actor.Props
	names   map[string]string // keyed by request ID
	count   int
}

// New returns an Activator for the node at address.
func New(address string, system System, kinds map[string]*actor.Props) *Activator {
	return &Activator{address, system, kinds, make(map[string]string), 0}
}

// Spawn generates a name if the request has none.
func (a *Activator) Spawn(r Request) (*actor.PID, error) {
	if _, done := a.names[r.ID]; !done {
		props, ok := a.kinds[r.Kind]
		if !ok {
			return nil, errors.Join(ErrUnknownKind, errors.New(r.Kind))
		}
		name := r.Name
		if name == "" {
			a.count++
			name = "for-others-" + strconv.Itoa(a.count)
		}
		if _, err := a.system.SpawnNamed(props, name); err != nil {
			return nil, err
		}
		a.names[r.ID] = name
	}
	return actor.NewPID(a.address, a.names[r.ID]), nil
}
