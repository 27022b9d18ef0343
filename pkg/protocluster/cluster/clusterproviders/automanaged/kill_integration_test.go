//go:build integration

package automanaged_test

import (
	"fmt"
	"os"
	"os/exec"
	"slices"
	"testing"
	"time"

	"github.com/protocluster/workshop/internal/process/processtest"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/automanaged"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
)

// Environment variables of the child process.
const (
	seedOfChild = "AUTOMANAGED_TEST_SEED"
	idOfChild   = "AUTOMANAGED_TEST_ID"
)

// TestChild runs a node in a child process for TestAKilledProcessIsDropped.
func TestChild(t *testing.T) {
	seed := os.Getenv(seedOfChild)
	if seed == "" {
		return
	}
	run(t, automanaged.New(seed), remote.TCP{}, "127.0.0.1:8099", withID(os.Getenv(idOfChild)))
	<-t.Context().Done()
}

// This test does not check the detection time, because nodes that are short of CPU probe
// more slowly. TestACrashedNodeIsDropped checks it in virtual time.
func TestAKilledProcessIsDropped(t *testing.T) {
	seed := free(t, 1)[0]
	nodes := []*node{
		run(t, automanaged.New(seed), remote.TCP{}, "127.0.0.1:8091"),
		run(t, automanaged.New(seed), remote.TCP{}, "127.0.0.1:8092"),
	}
	allSee(t, nodes...)
	for i := range 5 {
		id := fmt.Sprint("child-", i)
		cmd := exec.Command(os.Args[0], "-test.run=^TestChild$", "-test.timeout=1m")
		cmd.Env = append(os.Environ(), seedOfChild+"="+seed, idOfChild+"="+id)
		child := processtest.Start(t, cmd)
		for _, n := range nodes {
			n.until(t, "a view with the child", func(members []cluster.Member) bool {
				return slices.ContainsFunc(members, func(m cluster.Member) bool { return m.ID == id })
			})
		}
		began := time.Now()
		child.Kill()
		allSee(t, nodes...)
		t.Logf("dropped after %v", time.Since(began).Round(time.Millisecond))
	}
}
