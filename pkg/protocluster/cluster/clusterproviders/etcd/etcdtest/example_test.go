package etcdtest_test

import (
	"testing"

	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/etcd"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/etcd/etcdtest"
)

func ExampleStart() {
	// In your package, this would be a test function.
	_ = func(t *testing.T) {
		servers := etcdtest.Start(t, etcdtest.Config{})
		provider := etcd.New(etcd.WithEndpoints(servers.Endpoints...))
		_ = provider // start nodes with this provider

		// Simulate an outage.
		servers.Kill()
		servers.Restart()
	}
}
