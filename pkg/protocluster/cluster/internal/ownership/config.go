package ownership

import (
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/activation"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/roster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
)

// Config is what [Owners] needs from its node. All the parts of this package embed one shared *Config.
type Config struct {
	Name   string // the cluster's name
	System *actor.System
	Roster *roster.Roster
	Table  *activation.Table
	Tasks  *background.Tasks
	Errors Errors
	Quiet  time.Duration // a node that receives no gossip for this long counts as partitioned

	RemovalDelay time.Duration // see cluster.WithRemovalDelay; applies only to sealed views

	// NoteDeduplicates records that the member at address honors idempotency keys for kind.
	NoteDeduplicates func(kind, address string)

	placement Placement
}

type identity = activation.Identity

// Errors creates the public errors of package cluster, which this package cannot import.
type Errors interface {
	// Moved returns the error for an identity that the view with the given epoch assigns to another member, owner.
	Moved(id identity, owner roster.Member, epoch uint64) error
	// Fenced returns the error for an identity that this member may not run yet. Either it has no lease, or the previous owners
	// in owing have not released the identity.
	Fenced(id identity, self roster.Member, epoch uint64, owing []string) error
	// MixedKind returns the error for a kind that is strict on only one of this member and other.
	MixedKind(kind string, strict bool, other roster.Member) error
}

// Placement assigns identities to members. Its functions come from the node's identity lookup, and either may be nil.
type Placement struct {
	Route func(id identity) (roster.Member, bool)         // the owner in the current view; see cluster.Router
	Owner func(v *roster.View, id identity) roster.Member // the owner in any view, which strict kinds require; see cluster.Placer
}

// SetPlacement sets the placement. It must be called before the first view is installed.
func (c *Config) SetPlacement(p Placement) { c.placement = p }

// Route returns the current owner of id, or false if it is unknown.
func (c *Config) Route(id identity) (roster.Member, bool) {
	if c.placement.Route == nil {
		return roster.Member{}, false
	}
	return c.placement.Route(id)
}

// owns reports whether this member is known to be the owner of id.
func (c *Config) owns(id identity) bool {
	owner, ok := c.Route(id)
	return ok && owner.ID == c.Roster.Self().ID
}
