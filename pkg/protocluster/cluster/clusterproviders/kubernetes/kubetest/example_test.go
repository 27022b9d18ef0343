package kubetest_test

import (
	"testing"

	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/kubernetes/kubetest"
)

func ExampleStart() {
	// In your package, this would be a test function.
	_ = func(t *testing.T) {
		server := kubetest.Start(t, kubetest.Config{})
		server.Apply("default", []byte("{apiVersion: v1, kind: ServiceAccount, metadata: {name: member}}"))
		t.Log("API server:", server.URL, "credentials:", server.Account("default", "member"))
	}
}
