package service

import (
	"os"
	"testing"

	"github.com/protocluster/workshop/internal/testenv"
	_ "github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/etcd"
	_ "github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/kubernetes"
)

// copyVariable makes the test binary run as a copy of a service.
const copyVariable = "PROTOCLUSTER_TEST_COPY"

func TestMain(m *testing.M) {
	if os.Getenv(copyVariable) == "" { // a copy's variables come from the test that has started it
		testenv.ForgetServers()
	}
	m.Run()
}
