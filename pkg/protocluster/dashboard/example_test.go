package dashboard_test

import (
	"context"
	"fmt"
	"log"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/test"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/disthash"
	"github.com/protocluster/workshop/pkg/protocluster/dashboard"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
)

// This example serves the dashboard from a member until the context is canceled.
func Example() {
	ctx, cancel := context.WithCancel(context.Background())
	config := cluster.Configure("shop", test.NewTestProvider(test.NewInMemAgent()), disthash.New(),
		remote.Configure("127.0.0.1", 0))
	reporter := dashboard.NewReporter(dashboard.ReporterConfig{Name: "m1"})
	node := cluster.New(actor.NewSystem(), reporter.Watch(config))
	page := dashboard.NewPage(node, reporter, dashboard.Config{})
	if err := node.Join(ctx); err != nil {
		log.Fatal(err)
	}
	listener, err := page.Listen(ctx, "127.0.0.1:0") // use a fixed port, such as 8080
	if err != nil {
		log.Fatal(err)
	}

	cancel() // a real program would cancel on SIGTERM
	fmt.Println("serve:", page.Serve(ctx, listener))
	fmt.Println("close:", node.Close())
	// Output:
	// serve: <nil>
	// close: <nil>
}
