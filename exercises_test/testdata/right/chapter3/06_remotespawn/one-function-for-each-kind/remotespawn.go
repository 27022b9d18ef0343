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

// Activator stores a spawn function for each kind.
type Activator struct {
	start map[string]func(name string) (*actor.PID, error)
	pids  map[string]*actor.PID
}

// New builds the spawn functions.
func New(address string, system System, kinds map[string]*actor.Props) *Activator {
	a := &Activator{start: make(map[string]func(string) (*actor.PID, error)), pids: make(map[string]*actor.PID)}
	for kind, props := range kinds {
		a.start[kind] = func(name string) (*actor.PID, error) {
			pid, err := system.SpawnNamed(props, name)
			if err != nil {
				return nil, fmt.Errorf("%s: %w", address, err)
			}
			return actor.NewPID(address, pid.ID), nil
		}
	}
	return a
}

// Spawn calls the function for the requested kind.
func (a *Activator) Spawn(r Request) (pid *actor.PID, err error) {
	if a.pids[r.ID] == nil {
		start := a.start[r.Kind]
		if start == nil {
			return nil, fmt.Errorf("%w: %s", ErrUnknownKind, r.Kind)
		}
		if pid, err = start(r.Name); err != nil {
			return nil, err
		}
		a.pids[r.ID] = pid
	}
	return a.pids[r.ID], nil
}
