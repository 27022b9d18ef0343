// Package members keeps the newest event for each node in a slice sorted by ID.
package members

import (
	"errors"
	"fmt"
	"slices"
	"strings"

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
	heard []Event
}

func compare(a, b Event) int {
	switch {
	case a.Incarnation > b.Incarnation:
		return 1
	case a.Incarnation < b.Incarnation:
		return -1
	}
	return int(a.Status) - int(b.Status)
}

// Apply merges e into the view and returns the resulting changes.
func (v *View) Apply(e Event) ([]Change, error) {
	switch {
	case e.ID == "":
		return nil, errors.New("members: event has no ID")
	case e.Status > cluster.Down:
		return nil, fmt.Errorf("members: %s has status %d", e.ID, e.Status)
	}
	at, known := slices.BinarySearchFunc(v.heard, e.ID, func(e Event, id string) int { return strings.Compare(e.ID, id) })
	if !known {
		v.heard = slices.Insert(v.heard, at, e)
		if e.Status == cluster.Up || e.Status == cluster.Leaving {
			return []Change{{Member: e.Member, Incarnation: e.Incarnation}}, nil
		}
		return nil, nil
	}
	old := v.heard[at]
	if compare(e, old) <= 0 {
		return nil, nil
	}
	v.heard[at] = e
	was := old.Status == cluster.Up || old.Status == cluster.Leaving
	is := e.Status == cluster.Up || e.Status == cluster.Leaving
	if old.Incarnation == e.Incarnation && was == is {
		return nil, nil
	}
	changes := make([]Change, 0, 2)
	if was {
		changes = append(changes, Change{Member: old.Member, Incarnation: old.Incarnation, Left: true})
	}
	if is {
		changes = append(changes, Change{Member: e.Member, Incarnation: e.Incarnation})
	}
	return changes, nil
}

// Members returns the members that are not down.
func (v *View) Members() []cluster.Member {
	members := []cluster.Member{}
	for _, e := range v.heard {
		if e.Status != cluster.Down {
			members = append(members, e.Member)
		}
	}
	return members
}
