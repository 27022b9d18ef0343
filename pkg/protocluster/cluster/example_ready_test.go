package cluster_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/automanaged"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/disthash"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
)

// This example serves a readiness probe, such as the one that Kubernetes uses, over HTTP.
func ExampleCluster_Ready() {
	node := cluster.New(actor.NewSystem(), cluster.Configure("shop", automanaged.New(), disthash.New(), remote.Configure("127.0.0.1", 0)))
	defer node.Close()
	ready := func(w http.ResponseWriter, _ *http.Request) {
		if err := node.Ready(); err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
		}
	}

	requestAll := httptest.NewRecorder()
	ready(requestAll, nil)
	fmt.Print(requestAll.Code, " ", requestAll.Body)
	// Output: 503 cluster: not joined; call Join or Connect first
}
