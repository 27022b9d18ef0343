//go:build !reference && !parts

package whole

import chosen "github.com/protocluster/workshop/chapters/chapter4/19_whole"

//nolint:revive // documented in the chosen package
type (
	Actor    = chosen.Actor
	Identity = chosen.Identity
	Kind     = chosen.Kind
	Member   = chosen.Member
	Reply    = chosen.Reply
	Request  = chosen.Request
	View     = chosen.View
)

// The values that wholenode uses.
var (
	ErrNotDelivered = chosen.ErrNotDelivered
	ErrUnknownKind  = chosen.ErrUnknownKind
	Silence         = chosen.Silence
	Start           = chosen.Start
)
