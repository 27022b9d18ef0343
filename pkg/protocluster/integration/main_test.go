//go:build integration

package integration_test

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/signal"
	"syscall"
	"testing"

	"github.com/protocluster/workshop/pkg/protocluster/cluster/parent"
)

// nodeVariable names the environment variable that makes the test binary run as a node.
// Its value is a JSON-encoded nodeConfig.
const nodeVariable = "PROTOCLUSTER_TEST_NODE"

// TestMain runs the tests, or runs a node if a test started this process.
func TestMain(m *testing.M) {
	text := os.Getenv(nodeVariable)
	if text == "" {
		os.Exit(m.Run())
	}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	var config nodeConfig
	err := json.Unmarshal([]byte(text), &config)
	if config.Parent {
		parent.Run(nil)
	}
	if err == nil {
		err = runNode(ctx, config)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	os.Exit(0)
}
