// Package sessions keeps the count in a closure, and lets the cluster evict idle sessions.
package sessions

import (
	"context"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/consul"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
)

const Idle = 20 * time.Second

type Visit struct{}

type Session struct {
	Visits int    // visits to this activation, including this one
	Host   string // address of the member that hosts it
}

func Join(ctx context.Context, provider cluster.Provider, lookup cluster.IdentityLookup, network *remote.Config) (*cluster.Cluster, error) {
	props := actor.PropsFromProducer(func() actor.Actor {
		visits := 0
		return actor.ReceiveFunc(func(ctx actor.Context) {
			if _, ok := ctx.Message().(*Visit); ok {
				visits++
				ctx.Respond(&Session{visits, ctx.Self().Address})
			}
		})
	})
	config := cluster.Configure("shop", provider, lookup, network.With(remote.WithTypes(&Visit{}, &Session{})))
	node := cluster.New(actor.NewSystem(), config.With(cluster.WithKinds(cluster.NewKind("session", props, cluster.WithIdleTimeout(Idle)))))
	return node, node.Join(ctx)
}

func Call(ctx context.Context, node *cluster.Cluster, user string) (*Session, error) {
	return cluster.Request[*Session](ctx, node, cluster.Identity{Kind: "session", Identity: user}, &Visit{})
}

func Consul() (cluster.Provider, cluster.IdentityLookup) {
	return consul.New(), partition.New()
}
