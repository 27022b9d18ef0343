// Package members is the exercise Members: a membership view built from events that may arrive in
// any order.
package members

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// Event reports the status of one incarnation of a node. Events may be delayed, reordered
// and duplicated.
type Event struct {
	cluster.Member        // identified by its ID, not its address
	Incarnation    uint64 // increases each time the node restarts
}

// Change notifies watchers that an incarnation has joined or left.
type Change struct {
	Member      cluster.Member // the last known state of this incarnation
	Incarnation uint64
	Left        bool // true if it left, false if it joined
}

// View is one member's view of the cluster. The zero value is an empty view. A View is
// not safe for concurrent use.
type View struct {
	known map[string]Event // the newest event for each node, by ID
}

// Apply merges e into the view and returns the resulting changes.
//
// An incarnation joins when it is first seen as Up or Leaving (which implies that it was
// Up). It leaves when it is seen as Down or is replaced by a later incarnation. Each
// incarnation joins at most once and leaves at most once, and it leaves only if it has
// joined.
//
// Apply ignores stale and duplicate events. It returns an error if e has no ID or an
// invalid status.
func (v *View) Apply(e Event) ([]Change, error) {
	if e.ID == "" || e.Status > cluster.Down {
		return nil, fmt.Errorf("members: invalid event: node %q, status %d", e.ID, e.Status)
	}
	old, known := v.known[e.ID]
	if known && !newer(e, old) {
		return nil, nil
	}
	if v.known == nil {
		v.known = make(map[string]Event)
	}
	v.known[e.ID] = e
	var changes []Change
	stays := joined(old) && joined(e) && e.Incarnation == old.Incarnation
	if joined(old) && !stays {
		changes = append(changes, Change{Member: old.Member, Incarnation: old.Incarnation, Left: true})
	}
	if joined(e) && !stays {
		changes = append(changes, Change{Member: e.Member, Incarnation: e.Incarnation})
	}
	return changes, nil
}

// Members returns the members that are not down, sorted by ID. The caller may modify the
// returned slice.
func (v *View) Members() []cluster.Member {
	var members []cluster.Member
	for _, id := range slices.Sorted(maps.Keys(v.known)) {
		if m := v.known[id].Member; m.Status != cluster.Down {
			members = append(members, m)
		}
	}
	return members
}

// newer reports whether a supersedes b, an event for the same node. Incarnations are
// compared first, then statuses, which only move forward.
func newer(a, b Event) bool {
	return cmp.Or(cmp.Compare(a.Incarnation, b.Incarnation), cmp.Compare(a.Status, b.Status)) > 0
}

// joined reports whether watchers consider e's incarnation a member. A node that is
// leaving still counts.
func joined(e Event) bool { return e.Status == cluster.Up || e.Status == cluster.Leaving }
