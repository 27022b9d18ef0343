package cluster_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/protocluster/workshop/internal/soak"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// An idle member connects only to the monitors, if there are any, and to its current and
// former gossip peers.
func TestConnectionsOfIdleMembers_Slow(t *testing.T) {
	const members = 16
	for _, row := range []struct {
		name        string
		consistency cluster.KindOption
		short       bool
	}{
		{"strict kinds", cluster.Strict(), true},
		{"eventual kinds", cluster.Eventual(), false},
	} {
		if !soak.Long() && !row.short {
			continue
		}
		t.Run(row.name, func(t *testing.T) {
			kind := newChecker().kind("user")
			row.consistency(&kind)
			testkit.Run(t, members, func(t *testing.T, c *testkit.Cluster) {
				testkit.Advance(20 * time.Second)
				pairs := 0
				for i := range members {
					for j := range i {
						a, b := fmt.Sprintf("10.0.0.%d", i+1), fmt.Sprintf("10.0.0.%d", j+1)
						if c.Network.Dials(testkit.Route{From: a, To: b})+c.Network.Dials(testkit.Route{From: b, To: a}) > 0 {
							pairs++
						}
					}
				}
				if pairs > 100 {
					t.Errorf("%d pairs of %d members are connected, want at most 100 of %d", pairs, members, members*(members-1)/2)
				}
			}, testkit.WithKinds(kind), testkit.WithLookup(partition.New()))
		})
	}
}
