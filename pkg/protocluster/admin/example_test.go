package admin_test

import (
	"context"
	"log"
	"os"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/admin"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/test"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/disthash"
	"github.com/protocluster/workshop/pkg/protocluster/dashboard"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
)

// This example starts a member with a reporter and runs an admin command against it. A real
// program would pass the arguments from its command line.
func ExampleRun() {
	ctx := context.Background()
	carts := cluster.NewKind("cart", actor.PropsFromFunc(func(actor.Context) {}))
	config := cluster.Configure("shop", test.NewTestProvider(test.NewInMemAgent()), disthash.New(),
		remote.Configure("127.0.0.1", 0), cluster.WithKinds(carts))
	reporter := dashboard.NewReporter(dashboard.ReporterConfig{Name: "m1"})
	node := cluster.New(actor.NewSystem(), reporter.Watch(config))
	reporter.Attach(node)
	if err := node.Join(ctx); err != nil {
		log.Fatal(err)
	}
	defer node.Close()

	err := admin.Run(ctx, admin.Config{Address: node.System().Address()}, []string{"where", "cart/42"}, os.Stdout)
	if err != nil {
		log.Print(err)
	}
	// Output:
	// cart/42 is not active; the next message will activate it.
	//   m1 is the only member that hosts kind cart
}
