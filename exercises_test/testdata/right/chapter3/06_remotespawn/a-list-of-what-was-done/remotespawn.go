// Package remotespawn is the exercise Remote spawn.
package remotespawn

import (
	"errors"
	"fmt"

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

// Activator keeps a list of completed requests.
type Activator struct {
	address string
	system  System
	kinds   map[string]*actor.Props
	done    []done
}

type done struct {
	id  string
	pid *actor.PID
}

// New returns an Activator for the node at address.
func New(address string, system System, kinds map[string]*actor.Props) *Activator {
	return &Activator{address: address, system: system, kinds: kinds}
}

// Spawn checks for a duplicate first.
func (a *Activator) Spawn(r Request) (*actor.PID, error) {
	for _, d := range a.done {
		if d.id == r.ID {
			return d.pid, nil
		}
	}
	props := a.kinds[r.Kind]
	if props == nil {
		return nil, fmt.Errorf("%q: %w", r.Kind, ErrUnknownKind)
	}
	local, err := a.system.SpawnNamed(props, r.Name)
	if err != nil {
		return nil, err
	}
	d := done{r.ID, actor.NewPID(a.address, local.ID)}
	a.done = append(a.done, d)
	return d.pid, nil
}
