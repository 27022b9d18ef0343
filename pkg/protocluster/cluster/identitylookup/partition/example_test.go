package partition_test

import (
	"context"
	"fmt"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/test"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
)

// This example places virtual actors with partition. Each activation has a fencing
// token to send along with its writes to external systems.
func Example() {
	users := cluster.NewKind("user", actor.PropsFromFunc(func(ctx actor.Context) {
		if name, ok := ctx.Message().(string); ok {
			ctx.Respond(fmt.Sprintf("hello %s, fenced: %t", name, ctx.Fence() != actor.Token{}))
		}
	}))
	provider := test.NewTestProvider(test.NewInMemAgent())
	member := cluster.New(actor.NewSystem(),
		cluster.Configure("shop", provider, partition.New(), remote.Configure("127.0.0.1", 0), cluster.WithKinds(users)))
	defer member.Close()

	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	if err := member.Join(ctx); err != nil {
		fmt.Println(err)
		return
	}
	fmt.Println(cluster.Request[string](ctx, member, users.ID("123"), "Ann"))
	// Output: hello Ann, fenced: true <nil>
}
