// Package members records every incarnation it has seen, and derives changes by comparing
// a node's state before and after each event.
package members

import (
	"fmt"
	"maps"
	"slices"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// Event reports the status of a node.
type Event struct {
	cluster.Member
	Incarnation uint64
}

// Change notifies watchers that an incarnation has joined or left.
type Change struct {
	Member      cluster.Member
	Incarnation uint64
	Left        bool
}

// View is one member's view of the cluster.
type View struct {
	lives map[string]map[uint64]cluster.Member // by ID and incarnation
}

// now returns a node's latest incarnation, and reports whether it counts as joined.
func (v *View) now(id string) (life uint64, m cluster.Member, joined bool) {
	for n, at := range v.lives[id] {
		if n >= life {
			life, m = n, at
		}
	}
	return life, m, m.Status == cluster.Up || m.Status == cluster.Leaving
}

// Apply merges e into the view and returns the resulting changes.
func (v *View) Apply(e Event) ([]Change, error) {
	if e.ID == "" || e.Status > cluster.Down {
		return nil, fmt.Errorf("members: invalid event: %+v", e)
	}
	if v.lives == nil {
		v.lives = map[string]map[uint64]cluster.Member{}
	}
	if v.lives[e.ID] == nil {
		v.lives[e.ID] = map[uint64]cluster.Member{}
	}
	oldLife, old, was := v.now(e.ID)
	if known, ok := v.lives[e.ID][e.Incarnation]; !ok || e.Status > known.Status {
		v.lives[e.ID][e.Incarnation] = e.Member
	}
	life, m, is := v.now(e.ID)
	var changes []Change
	if was && (!is || life != oldLife) {
		if life == oldLife {
			old = m // its final state
		}
		changes = append(changes, Change{old, oldLife, true})
	}
	if is && (!was || life != oldLife) {
		changes = append(changes, Change{m, life, false})
	}
	return changes, nil
}

// Members returns the members that are not down.
func (v *View) Members() []cluster.Member {
	var members []cluster.Member
	for _, id := range slices.Sorted(maps.Keys(v.lives)) {
		if _, m, _ := v.now(id); m.Status != cluster.Down {
			members = append(members, m)
		}
	}
	return members
}
