package disthash_test

import (
	"context"
	"errors"
	"testing"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/disthash"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

func TestLookup(t *testing.T) {
	testkit.TestLookup(t, func(testing.TB) cluster.IdentityLookup { return disthash.New() })
}

// following is a lookup that follows a MovedError by asking the new owner.
type following struct{ cluster.IdentityLookup }

func (f following) Bind(host cluster.Host) (cluster.Locator, error) {
	l, err := f.IdentityLookup.Bind(host)
	return follower{l, host}, err
}

type follower struct {
	cluster.Locator
	host cluster.Host
}

func (f follower) Locate(ctx context.Context, id cluster.Identity) (*actor.PID, error) {
	pid, err := f.Locator.Locate(ctx, id)
	if moved, ok := errors.AsType[*cluster.MovedError](err); ok {
		return f.host.Ask(ctx, moved.Owner, id)
	}
	return pid, err
}

func TestLookup_FollowsMovedIdentity(t *testing.T) {
	testkit.TestLookup(t, func(testing.TB) cluster.IdentityLookup { return following{disthash.New()} })
}
