package cluster_test

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/test"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/disthash"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
)

// joinShop starts a cluster with a single member.
func joinShop(ctx context.Context, opts ...cluster.Option) *cluster.Cluster {
	config := cluster.Configure("shop", test.NewTestProvider(test.NewInMemAgent()), disthash.New(), remote.Configure("127.0.0.1", 0), opts...)
	node := cluster.New(actor.NewSystem(), config)
	if err := node.Join(ctx); err != nil {
		fmt.Println(err)
	}
	return node
}

// This example distinguishes the three ways in which a request can fail.
func ExampleRequest_errors() {
	ctx, giveUp := context.WithCancel(context.Background())
	defer giveUp()
	carts := cluster.NewKind("cart", actor.PropsFromFunc(func(ctx actor.Context) {
		switch ctx.Message() {
		case "check out":
			ctx.Respond(errors.New("the cart is empty"))
		case "think":
			giveUp() // the caller stops waiting while the handler runs
		}
	}))
	node := joinShop(ctx, cluster.WithKinds(carts))
	defer node.Close()

	for _, message := range []string{"check out", "think", "too late"} {
		_, err := cluster.Request[string](ctx, node, carts.ID("ada"), message)
		if reply, ok := errors.AsType[*actor.ReplyError](err); ok {
			fmt.Println("the actor responded:", reply.Err)
		} else if errors.Is(err, actor.ErrUnknownOutcome) {
			fmt.Println("it may have run")
		} else if errors.Is(err, actor.ErrNotDelivered) {
			fmt.Println("it did not run, so a retry is safe")
		}
	}
	// Output:
	// the actor responded: the cart is empty
	// it may have run
	// it did not run, so a retry is safe
}

// This example lets an unused virtual actor leave memory. The next request activates it again.
func ExampleWithIdleTimeout() {
	stopped := make(chan struct{}, 2)
	sessions := cluster.NewKind("session", actor.PropsFromFunc(func(ctx actor.Context) {
		switch ctx.Message().(type) {
		case *actor.Started:
			fmt.Println("activated")
		case *actor.Stopped:
			stopped <- struct{}{}
		case string:
			ctx.Respond("pong")
		}
	}), cluster.WithIdleTimeout(100*time.Millisecond))
	ctx := context.Background()
	node := joinShop(ctx, cluster.WithKinds(sessions))
	defer node.Close()

	for range 2 {
		fmt.Println(cluster.Request[string](ctx, node, sessions.ID("ada"), "ping"))
		<-stopped
	}
	// Output:
	// activated
	// pong <nil>
	// activated
	// pong <nil>
}

// This example follows the membership until the cluster has a member that hosts a kind.
func ExampleCluster_Views() {
	ctx := context.Background()
	node := joinShop(ctx, cluster.WithKinds(cluster.NewKind("cart", actor.PropsFromFunc(func(actor.Context) {}))))
	defer node.Close()
	for view := range node.Views(ctx) {
		if hosts := view.Hosts("cart"); len(hosts) > 0 {
			fmt.Println("members that host carts:", len(hosts))
			break
		}
	}
	// Output: members that host carts: 1
}
