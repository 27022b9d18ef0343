// Package sessions is the exercise First cluster: a first cluster, built with the library.
package sessions

import (
	"context"
	"errors"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/consul"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
)

// Idle is how long a session stays active without a visit.
const Idle = 20 * time.Second

// Visit asks a session to count one more visit.
type Visit struct{}

// Session is the reply to a [Visit].
type Session struct {
	Visits int    // visits to this activation, including this one
	Host   string // address of the member that hosts it
}

// Join starts a member of the cluster "shop" that hosts the kind "session", and returns it
// once it is up. A session replies to each *Visit with a *Session, and stops when it has
// had no visit for [Idle].
func Join(ctx context.Context, provider cluster.Provider, lookup cluster.IdentityLookup, network *remote.Config) (*cluster.Cluster, error) {
	kind := cluster.NewKind("session", actor.PropsFromProducer(func() actor.Actor { return &session{} }))
	network = network.With(remote.WithTypes(&Visit{}, &Session{}))
	node := cluster.New(actor.NewSystem(), cluster.Configure("shop", provider, lookup, network, cluster.WithKinds(kind)))
	if err := node.Join(ctx); err != nil {
		return nil, errors.Join(err, node.Close())
	}
	return node, nil
}

// session counts one user's visits.
type session struct{ visits int }

func (s *session) Receive(ctx actor.Context) {
	switch ctx.Message().(type) {
	case *actor.Started:
		ctx.SetReceiveTimeout(Idle)
	case *Visit:
		s.visits++
		ctx.Respond(&Session{Visits: s.visits, Host: ctx.Self().Address})
	case *actor.ReceiveTimeout:
		ctx.Poison(ctx.Self())
	}
}

// Call sends a *Visit through node to the session whose identity is user, and returns the
// reply. It gives up when ctx is done.
func Call(ctx context.Context, node *cluster.Cluster, user string) (*Session, error) {
	return cluster.Request[*Session](ctx, node, cluster.Identity{Kind: "session", Identity: user}, &Visit{})
}

// Consul returns a provider that uses the Consul agent at $CONSUL_HTTP_ADDR, and a lookup
// that guarantees a single activation of each session.
func Consul() (cluster.Provider, cluster.IdentityLookup) {
	return consul.New(), partition.New()
}
