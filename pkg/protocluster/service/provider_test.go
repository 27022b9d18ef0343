package service_test

import (
	"debug/buildinfo"
	"os/exec"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/internal/process/processtest"
)

func TestProvider_IsLinkedOnlyIfImported(t *testing.T) {
	if testing.Short() {
		t.Skip("builds a service")
	}
	program := processtest.Build(t, "../../..", "./pkg/protocluster/service/testdata/slow")
	info, err := buildinfo.ReadFile(program)
	require.NoError(t, err)
	for _, module := range info.Deps {
		assert.NotRegexp(t, "consul|etcd|k8s", module.Path)
	}

	for _, name := range []string{"consul", "etcd", "kubernetes"} {
		out, err := exec.CommandContext(t.Context(), program, "-provider", name, "-store=:memory:").CombinedOutput()
		require.Error(t, err)
		assert.Contains(t, string(out), `import _ "github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/`+name+`"`)
	}
}
