//go:build parts

package whole

import (
	"context"
	"time"

	chosen "github.com/protocluster/workshop/chapters/chapter4/parts"
)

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
)

// An Env also has the settings of a scene.
type Env interface {
	chosen.Env
	Idle() time.Duration
	Trace(id Identity, function, action string)
	Viewed(View)
}

// Start starts a member with the settings of env.
func Start(ctx context.Context, env Env, kinds map[string]Kind) (*Member, error) {
	return chosen.Config{Idle: env.Idle(), Trace: env.Trace, Viewed: env.Viewed}.Start(ctx, env, kinds)
}
