// Package minority is the exercise Minority: preventing split brain with a majority quorum.
package minority

import (
	"time"

	"github.com/protocluster/workshop/chapters/todo"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// Quorum maintains one member's lease, which stays valid as long as a majority of the
// voters keep granting it. A member that is a voter always votes for itself. A Quorum is
// safe for concurrent use.
type Quorum struct {
	self string // this member's ID
	term time.Duration

	// Add your fields here.
}

// New returns the Quorum for the member with ID self. It starts with no voters and no
// lease. The term argument is the lease duration.
func New(self string, term time.Duration) *Quorum {
	// Add your code here.
	return &Quorum{self: self, term: term}
}

// Change installs a new view at time now, unless the view is not newer than the current
// one.
//
// The initial voters are the members that are up in the first view. A later view only
// proposes new voters. They take over once majorities of both the current and the
// proposed voters have granted a request sent at or after now. Until then, the current
// voters remain, even if they are no longer in the view.
func (q *Quorum) Change(now time.Time, view *cluster.View) {
	// Add your code here.
}

// Granted records that member granted a lease request that was sent at time sent. If
// member is neither a current nor a proposed voter, Granted records nothing and returns
// an error.
func (q *Quorum) Granted(member string, sent time.Time) error {
	return todo.Error("4.9")
}

// Until returns the lease's expiry time, as known at time now. That is one lease duration
// after the latest time t for which a majority of the voters have granted a request sent
// at or after t. If there is no such t, Until returns the zero time.
func (q *Quorum) Until(now time.Time) time.Time {
	// Add your code here.
	return time.Time{}
}
