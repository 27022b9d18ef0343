// Package members is the exercise Members: a membership view built from events that may arrive in
// any order.
package members

import (
	"github.com/protocluster/workshop/chapters/todo"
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
	// Add your fields here.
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
	return nil, todo.Error("4.2")
}

// Members returns the members that are not down, sorted by ID. The caller may modify the
// returned slice.
func (v *View) Members() []cluster.Member {
	// Add your code here.
	return nil
}
