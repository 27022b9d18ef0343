package etcd_test

import (
	"context"
	"fmt"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/etcd"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
)

// Configure a member to use three etcd servers.
func Example() {
	provider := etcd.New(etcd.WithEndpoints("https://etcd-1:2379", "https://etcd-2:2379", "https://etcd-3:2379"))
	config := cluster.Configure("shop", provider, partition.New(), remote.Configure("127.0.0.1", 8090))

	// Check validates the settings without contacting etcd.
	fmt.Println(config.Name, provider.Check(context.Background(), remote.TCP{}))
	// Output: shop <nil>
}
