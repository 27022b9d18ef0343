//go:build integration

package consultest_test

import (
	"testing"

	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/consul/consultest"
)

func TestRequests_OnConsul(t *testing.T) {
	checkRequests(t, consultest.Start(t, consultest.Config{}).Address)
}
