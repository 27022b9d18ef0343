package test_test

import (
	"context"
	"fmt"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/test"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/disthash"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
)

// Nodes that share an agent form a cluster.
func Example() {
	ctx := context.Background()
	config := cluster.Configure("shop", test.NewTestProvider(test.NewInMemAgent()), disthash.New(), remote.Configure("127.0.0.1", 0))
	first, second := cluster.New(actor.NewSystem(), config), cluster.New(actor.NewSystem(), config)
	defer first.Close()
	defer second.Close()
	for _, node := range []*cluster.Cluster{first, second} {
		if err := node.Join(ctx); err != nil {
			fmt.Println(err)
			return
		}
	}
	fmt.Println("members:", len(second.View().Members))
	// Output: members: 2
}
