package pubsub_test

import (
	"context"
	"fmt"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/test"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/disthash"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/pubsub"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
)

// This example has two subscribers: a virtual actor, subscribed by a member, and a plain
// actor on a client.
func Example() {
	heard := make(chan string)
	teams := cluster.NewKind("team", actor.PropsFromFunc(func(ctx actor.Context) {
		if goal, ok := ctx.Message().(string); ok {
			id, _ := cluster.IdentityOf(ctx)
			heard <- fmt.Sprint(id, " received ", goal)
		}
	}))
	config := cluster.Configure("league", test.NewTestProvider(test.NewInMemAgent()), disthash.New(),
		remote.Configure("127.0.0.1", 0), cluster.WithKinds(pubsub.Kind(), teams))
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	member, client := cluster.New(actor.NewSystem(), config), cluster.New(actor.NewSystem(), config)
	fmt.Println("join:", member.Join(ctx))
	fmt.Println("connect:", client.Connect(ctx))

	page := client.System().Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
		if goal, ok := ctx.Message().(string); ok {
			heard <- "the page received " + goal
		}
	}))
	fmt.Println("subscribe:", pubsub.SubscribeIdentity(ctx, member, "goals", teams.ID("red")), pubsub.Subscribe(ctx, client, "goals", page))
	fmt.Println("publish:", pubsub.Publish(ctx, member, "goals", "1:0"))
	fmt.Println(<-heard)
	fmt.Println(<-heard)

	fmt.Println("leave:", client.Leave(ctx), member.Leave(ctx))
	// Unordered output:
	// join: <nil>
	// connect: <nil>
	// subscribe: <nil> <nil>
	// publish: <nil>
	// team/red received 1:0
	// the page received 1:0
	// leave: <nil> <nil>
}
