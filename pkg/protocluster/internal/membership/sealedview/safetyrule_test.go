package sealedview_test

import (
	"maps"
	"slices"
	"testing"

	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/sealedview"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/protocol/sim"
)

// Disabling any rule makes the simulator find a violation within 100 seeds. Where
// violations are rare, first is near a seed that is known to fail. The remaining seeds
// are a margin in case a change to the simulator alters what each seed does.
func TestProtections_AreNecessary(t *testing.T) {
	rows := []struct {
		rule    string
		mode    sim.Mode
		profile sim.Profile
		first   uint64
	}{
		{rule: "lease wait", profile: sim.Faults, first: 1},
		{rule: "exclusion", profile: sim.Faults, first: 1},
		{rule: "same view", profile: sim.Churn, first: 71},
		{rule: "majority", profile: sim.Faults, first: 1},
		{rule: "lease check", profile: sim.Faults, first: 1},
		{rule: "barriers", profile: sim.Churn, first: 1},
		{rule: "all barriers", profile: sim.Churn, first: 1},
		{rule: "old leases", profile: sim.Churn, first: 1},
		{rule: "sealing", profile: sim.Faults, first: 1894},
		{rule: "override wait", profile: sim.Majority, first: 1},
		{rule: "freshness", profile: sim.Majority, first: 45},
		{rule: "override hides", profile: sim.Majority, first: 63},
		{rule: "settling", profile: sim.Backup, first: 6},
		{rule: "from sending", profile: sim.Faults, first: 1},
		// Honoring grants across views is a second line of defense: R1 already covers
		// leases in this view, and R3 covers older ones. The checker therefore tests this
		// rule directly.
		{rule: "kept promises", profile: sim.Faults, first: 1},
		// A view restored without a lease can never be sealed if the others have moved
		// on, so safety holds. However, the two sides keep overwriting each other.
		{rule: "leased restore", mode: sim.Liveness, profile: sim.Backup, first: 120},
		{rule: "same intent", profile: sim.Majority, first: 1},
		{rule: "all ended", profile: sim.Majority, first: 1},
		// Violating "no forks" needs a more specific scenario than the simulator finds.
		// See TestFork_OnlyOneOfTwoViewsIsSealed.
	}
	rules := sealedview.Protections()
	tested := []string{"no forks"}
	for _, row := range rows {
		tested = append(tested, row.rule)
		t.Run(row.rule, func(t *testing.T) {
			t.Parallel()
			c := sim.Config{Mode: sim.Safety, Profile: row.profile, Adjust: rules[row.rule]}
			if row.mode != "" {
				c.Mode = row.mode
			}
			for c.Seed = row.first; c.Seed < row.first+100; c.Seed++ {
				if r := sim.Run(c); r.Fault != "" {
					t.Logf("after %d seeds: %s", c.Seed-row.first+1, r.Fault)
					return
				}
			}
			t.Errorf("no violation in %d seeds starting at %d with the rule disabled", c.Seed-row.first, row.first)
		})
	}
	if missing := slices.DeleteFunc(slices.Sorted(maps.Keys(rules)), func(rule string) bool { return slices.Contains(tested, rule) }); len(missing) > 0 {
		t.Errorf("rules %q are not tested", missing)
	}
}
