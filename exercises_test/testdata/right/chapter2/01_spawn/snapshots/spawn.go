// Package spawn is the exercise Spawn: actor names and the parent-child hierarchy.
package spawn

import (
	"errors"
	"maps"
	"strconv"
	"sync/atomic"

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

// Tree holds an immutable snapshot. Updates copy it and retry if the compare-and-swap
// fails.
type Tree struct {
	now  atomic.Pointer[map[string]one]
	last atomic.Uint64
}

type one struct {
	process Process
	parent  string
}

// New returns an empty Tree.
func New() *Tree {
	t := new(Tree)
	t.now.Store(&map[string]one{})
	return t
}

func (t *Tree) change(f func(all map[string]one) error) error {
	for {
		old := t.now.Load()
		all := maps.Clone(*old)
		if err := f(all); err != nil {
			return err
		}
		if t.now.CompareAndSwap(old, &all) {
			return nil
		}
	}
}

// SpawnNamed starts p as a child of parent.
func (t *Tree) SpawnNamed(parent, name string, p Process) (string, error) {
	id := path(parent, name)
	err := t.change(func(all map[string]one) error {
		if _, taken := all[id]; taken {
			return actor.ErrNameTaken
		}
		if _, lives := all[parent]; !lives && parent != "" {
			return actor.ErrStopped
		}
		all[id] = one{p, parent}
		return nil
	})
	if err == nil {
		p.Start(id)
		return id, nil
	}
	return "", err
}

// Spawn starts p with a generated name.
func (t *Tree) Spawn(parent string, p Process) (id string, err error) {
	err = actor.ErrNameTaken
	for errors.Is(err, actor.ErrNameTaken) {
		id, err = t.SpawnNamed(parent, "#"+strconv.FormatUint(t.last.Add(1), 36), p)
	}
	return id, err
}

// StopChildren tells the children of parent to stop.
func (t *Tree) StopChildren(parent string) {
	for _, a := range *t.now.Load() {
		if a.parent == parent {
			a.process.Stop()
		}
	}
}

// Ended removes an actor from the tree.
func (t *Tree) Ended(id string) {
	_ = t.change(func(all map[string]one) error { delete(all, id); return nil })
}
