package memstore_test

import (
	"context"
	"fmt"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/test/memstore"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
)

// A member joins even though the response to its first write is lost.
func Example() {
	store := memstore.New()
	store.LoseNext(1, "first")

	config := cluster.Configure("shop", store.For("first"), partition.New(), remote.Configure("127.0.0.1", 0))
	node := cluster.New(actor.NewSystem(), config)
	defer node.Close()
	fmt.Println("join:", node.Join(context.Background()))
	fmt.Println("view stored:", store.Record("shop").Version > 0)
	// Output:
	// join: <nil>
	// view stored: true
}
