// Package spawn is the exercise Spawn: actor names and the parent-child hierarchy.
package spawn

import (
	"github.com/protocluster/workshop/chapters/todo"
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
	// Add your fields here.
}

// New returns an empty Tree.
func New() *Tree {
	// Add your code here.
	return &Tree{}
}

// SpawnNamed starts p as a child of parent with the given name and returns its ID. If
// parent is "", p becomes a root actor.
//
// If the name is taken, the error matches [actor.ErrNameTaken]. If the parent has
// stopped, it matches [actor.ErrStopped]. In either case, p is not started.
func (t *Tree) SpawnNamed(parent, name string, p Process) (id string, err error) {
	return path(parent, name), todo.Error("2.1")
}

// Spawn is like [Tree.SpawnNamed], but generates an unused name. It never generates the
// same name twice.
func (t *Tree) Spawn(parent string, p Process) (id string, err error) {
	return "", todo.Error("2.1")
}

// StopChildren calls Stop on each direct child of parent. The children keep their names
// until Ended is called for them.
func (t *Tree) StopChildren(parent string) {
	// Add your code here.
}

// Ended removes a stopped actor from the tree and releases its name. It is called after
// all of the actor's children have stopped.
func (t *Tree) Ended(id string) {
	// Add your code here.
}
