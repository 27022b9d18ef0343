// Package members uses three maps: the progress of each node's latest incarnation, the
// current members, and the joins reported to watchers.
package members

import (
	"cmp"
	"errors"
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

type progress struct {
	life   uint64
	status cluster.Status
}

// View is one member's view of the cluster.
type View struct {
	latest map[string]progress
	there  map[string]cluster.Member
	told   map[string]Change // nodes that have joined and not left
}

// Apply merges e into the view and returns the resulting changes.
func (v *View) Apply(e Event) (changes []Change, err error) {
	if e.ID == "" {
		return nil, errors.New("members: no ID")
	}
	if !slices.Contains([]cluster.Status{cluster.Joining, cluster.Up, cluster.Leaving, cluster.Down}, e.Status) {
		return nil, errors.New("members: no such status")
	}
	if v.latest == nil {
		*v = View{map[string]progress{}, map[string]cluster.Member{}, map[string]Change{}}
	}
	last, known := v.latest[e.ID]
	if known && cmp.Or(cmp.Compare(e.Incarnation, last.life), cmp.Compare(e.Status, last.status)) <= 0 {
		return nil, nil
	}
	v.latest[e.ID] = progress{e.Incarnation, e.Status}
	v.there[e.ID] = e.Member
	if e.Status == cluster.Down {
		delete(v.there, e.ID)
	}
	before, told := v.told[e.ID]
	if told && (e.Status == cluster.Down || before.Incarnation != e.Incarnation) {
		before.Left, told = true, false
		delete(v.told, e.ID)
		changes = append(changes, before)
	}
	if e.Status == cluster.Up || e.Status == cluster.Leaving {
		now := Change{Member: e.Member, Incarnation: e.Incarnation}
		v.told[e.ID] = now
		if !told {
			changes = append(changes, now)
		}
	}
	return changes, nil
}

// Members returns the members that are not down.
func (v *View) Members() []cluster.Member {
	members := make([]cluster.Member, 0, len(v.there))
	for _, m := range v.there {
		members = append(members, m)
	}
	slices.SortFunc(members, func(a, b cluster.Member) int { return cmp.Compare(a.ID, b.ID) })
	return members
}
