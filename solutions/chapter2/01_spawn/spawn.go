// Package spawn is the exercise Spawn: actor names and the parent-child hierarchy.
package spawn

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"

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

// Tree is the registry of a system's running actors. It is safe for concurrent use.
type Tree struct {
	mu      sync.Mutex
	actors  map[string]*node // keyed by ID; guarded by mu
	spawned int              // guarded by mu
}

// node is one actor in the tree. The root node has the ID "" and no parent, and is never
// removed.
type node struct {
	parent   *node
	children map[string]Process // keyed by ID
}

// New returns an empty Tree.
func New() *Tree {
	return &Tree{actors: map[string]*node{"": {children: map[string]Process{}}}}
}

// SpawnNamed starts p as a child of parent with the given name and returns its ID. If
// parent is "", p becomes a root actor.
//
// If the name is taken, the error matches [actor.ErrNameTaken]. If the parent has
// stopped, it matches [actor.ErrStopped]. In either case, p is not started.
func (t *Tree) SpawnNamed(parent, name string, p Process) (id string, err error) {
	id = path(parent, name)
	if err := t.register(parent, id, p); err != nil {
		return "", fmt.Errorf("spawn: %q: %w", id, err)
	}
	p.Start(id)
	return id, nil
}

// register adds p to the tree, unless its parent has stopped or its ID is taken.
func (t *Tree) register(parent, id string, p Process) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	parentNode := t.actors[parent]
	switch {
	case parentNode == nil:
		return actor.ErrStopped
	case t.actors[id] != nil:
		return actor.ErrNameTaken
	}
	t.actors[id] = &node{parent: parentNode, children: map[string]Process{}}
	parentNode.children[id] = p
	return nil
}

// Spawn is like [Tree.SpawnNamed], but generates an unused name. It never generates the
// same name twice.
func (t *Tree) Spawn(parent string, p Process) (id string, err error) {
	for {
		t.mu.Lock()
		t.spawned++
		name := fmt.Sprint("$", t.spawned)
		t.mu.Unlock()
		if id, err = t.SpawnNamed(parent, name, p); !errors.Is(err, actor.ErrNameTaken) {
			return id, err
		}
	}
}

// StopChildren calls Stop on each direct child of parent. The children keep their names
// until Ended is called for them.
func (t *Tree) StopChildren(parent string) {
	t.mu.Lock()
	var children []Process
	if n := t.actors[parent]; n != nil {
		children = slices.Collect(maps.Values(n.children))
	}
	t.mu.Unlock()
	for _, p := range children {
		p.Stop()
	}
}

// Ended removes a stopped actor from the tree and releases its name. It is called after
// all of the actor's children have stopped.
func (t *Tree) Ended(id string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if n := t.actors[id]; n != nil && n.parent != nil {
		delete(n.parent.children, id)
		delete(t.actors, id)
	}
}
