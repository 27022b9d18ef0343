// Package spawn is the exercise Spawn: actor names and the parent-child hierarchy.
package spawn

import (
	"errors"
	"fmt"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// Process is an actor that can be started and stopped.
type Process interface {
	// Start starts the actor with the given ID. The actor may spawn children, or even
	// stop, before Start returns.
	Start(id string)
	// Stop tells the actor to stop, without waiting for it. It may be called before
	// Start, and more than once.
	Stop()
}

// path returns the ID of parent's child with the given name. For a root actor, parent is
// "".
func path(parent, name string) string {
	if parent == "" {
		return name
	}
	return parent + "/" + name
}

// Tree keeps its state in a channel. Receiving the state grants exclusive access to it.
type Tree struct{ state chan *state }

type state struct {
	parent   map[string]string             // keyed by actor ID
	children map[string]map[string]Process // keyed by actor ID, or "" for the root
	last     int
}

// New returns an empty Tree.
func New() *Tree {
	t := &Tree{state: make(chan *state, 1)}
	t.state <- &state{parent: map[string]string{}, children: map[string]map[string]Process{"": {}}}
	return t
}

// SpawnNamed starts p as a child of parent.
func (t *Tree) SpawnNamed(parent, name string, p Process) (id string, err error) {
	id = path(parent, name)
	s := <-t.state
	siblings, alive := s.children[parent]
	if _, taken := s.children[id]; !alive {
		err = actor.ErrStopped
	} else if taken {
		err = actor.ErrNameTaken
	} else {
		siblings[id], s.children[id], s.parent[id] = p, map[string]Process{}, parent
	}
	t.state <- s
	if err != nil {
		return "", err
	}
	p.Start(id)
	return id, nil
}

// Spawn starts p with a generated name.
func (t *Tree) Spawn(parent string, p Process) (string, error) {
	s := <-t.state
	s.last++
	name := fmt.Sprintf("unnamed-%d", s.last)
	t.state <- s
	id, err := t.SpawnNamed(parent, name, p)
	if errors.Is(err, actor.ErrNameTaken) {
		return t.Spawn(parent, p)
	}
	return id, err
}

// StopChildren tells the children of parent to stop.
func (t *Tree) StopChildren(parent string) {
	s := <-t.state
	var stops []func()
	for _, p := range s.children[parent] {
		stops = append(stops, p.Stop)
	}
	t.state <- s
	for _, stop := range stops {
		stop()
	}
}

// Ended removes an actor from the tree.
func (t *Tree) Ended(id string) {
	s := <-t.state
	delete(s.children[s.parent[id]], id)
	delete(s.children, id)
	delete(s.parent, id)
	t.state <- s
}
