// Package spawn is the exercise Spawn: actor names and the parent-child hierarchy.
package spawn

import (
	"errors"
	"fmt"
	"strings"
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

// Tree is a tree of nodes, each of which holds its children by name.
type Tree struct {
	sync.RWMutex
	root   branch
	number int
}

type branch struct {
	Process
	up    *branch
	id    string
	below []*branch
}

// New returns an empty Tree.
func New() *Tree { return &Tree{} }

// find searches the whole tree, which is slow but correct.
func (b *branch) find(id string) *branch {
	if b.id == id {
		return b
	}
	for _, c := range b.below {
		if strings.HasPrefix(id, c.id) {
			if found := c.find(id); found != nil {
				return found
			}
		}
	}
	return nil
}

// SpawnNamed starts p as a child of parent.
func (t *Tree) SpawnNamed(parent, name string, p Process) (id string, err error) {
	defer func() {
		if err == nil {
			p.Start(id)
		}
	}()
	t.Lock()
	defer t.Unlock()
	up := t.root.find(parent)
	if up == nil {
		return "", fmt.Errorf("no parent %s: %w", parent, actor.ErrStopped)
	}
	id = path(parent, name)
	if t.root.find(id) != nil {
		return "", fmt.Errorf("%s: %w", id, actor.ErrNameTaken)
	}
	up.below = append(up.below, &branch{Process: p, up: up, id: id})
	return id, nil
}

// Spawn starts p with a generated name.
func (t *Tree) Spawn(parent string, p Process) (string, error) {
	t.Lock()
	t.number++
	n := t.number
	t.Unlock()
	switch id, err := t.SpawnNamed(parent, fmt.Sprintf("$%06d", n), p); {
	case errors.Is(err, actor.ErrNameTaken):
		return t.Spawn(parent, p)
	default:
		return id, err
	}
}

// StopChildren tells the children of parent to stop.
func (t *Tree) StopChildren(parent string) {
	t.RLock()
	up := t.root.find(parent)
	var children []*branch
	if up != nil {
		children = append(children, up.below...)
	}
	t.RUnlock()
	for _, c := range children {
		c.Stop()
	}
}

// Ended removes an actor from the tree.
func (t *Tree) Ended(id string) {
	t.Lock()
	defer t.Unlock()
	b := t.root.find(id)
	if b == nil || b.up == nil {
		return
	}
	rest := make([]*branch, 0, len(b.up.below))
	for _, c := range b.up.below {
		if c != b {
			rest = append(rest, c)
		}
	}
	b.up.below = rest
}
