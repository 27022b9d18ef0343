package consul_test

import (
	"context"
	"fmt"
	"net/http/httptest"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/consul"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/consul/consultest"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
)

var _ cluster.ViewStore = consul.New()

// A member joins the cluster "shop". This example uses a fake Consul. Without
// options, the provider connects to the local agent.
func Example() {
	server := httptest.NewServer(consultest.NewServer())
	defer server.Close()
	provider := consul.New(consul.WithAddress(server.URL))

	ctx := context.Background()
	node := cluster.New(actor.NewSystem(), cluster.Configure("shop", provider, partition.New(), remote.Configure("127.0.0.1", 0)))
	if err := node.Join(ctx); err != nil {
		fmt.Println(err)
		return
	}
	fmt.Println("members:", len(node.View().Members))
	fmt.Println("leave:", node.Leave(ctx))
	// Output:
	// members: 1
	// leave: <nil>
}
