package kubernetes_test

import (
	"context"
	"crypto/tls"
	"fmt"
	"os"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/kubernetes"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
)

// In a pod, the provider needs no options. Set POD_IP from the pod's status.podIP.
func Example() {
	var certificates *tls.Config // see package remote/certificates
	at := remote.Configure(os.Getenv("POD_IP"), 7000, remote.WithTLS(certificates))
	config := cluster.Configure("shop", kubernetes.New(), partition.New(), at)
	fmt.Println(config.Name)
	// Output: shop
}

// Outside a pod, connect through kubectl proxy.
func ExampleWithConfig() {
	provider := kubernetes.New(kubernetes.WithConfig(kubernetes.Config{Server: "http://127.0.0.1:8001", Namespace: "shop"}))

	// Check validates the settings without contacting the API server.
	fmt.Println(provider.Check(context.Background(), remote.TCP{}))
	// Output: <nil>
}
