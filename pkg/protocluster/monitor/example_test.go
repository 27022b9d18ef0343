package monitor_test

import (
	"context"
	"fmt"
	"log"
	"net/http"
	"net/http/httptest"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/test"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/disthash"
	"github.com/protocluster/workshop/pkg/protocluster/monitor"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
)

// This example shows the readiness probe before and after the node joins. A real program
// would pass the handler to an [http.Server].
func ExampleHandler() {
	ctx := context.Background()
	node := cluster.New(actor.NewSystem(), cluster.Configure("shop",
		test.NewTestProvider(test.NewInMemAgent()), disthash.New(), remote.Configure("127.0.0.1", 0)))
	handler := monitor.Handler(node, monitor.Config{})
	probe := func() {
		w := httptest.NewRecorder()
		handler.ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/readyz", nil))
		fmt.Println(w.Code)
	}

	probe()
	if err := node.Join(ctx); err != nil {
		log.Fatal(err)
	}
	defer node.Close()
	probe()
	// Output:
	// 503
	// 200
}
