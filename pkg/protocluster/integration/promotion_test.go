//go:build integration

package integration_test

import (
	"testing"
	"time"

	"github.com/protocluster/workshop/internal/soak"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/testserver/postgrestest"
)

// resumeDeadline is how soon after a promotion every identity must be able to save again.
const resumeDeadline = 10 * time.Second

// TestPromotion promotes a synchronous standby under the load of TestStateChaos, and makes the same
// checks. Saves must resume in time, and a member that starts afterward must join the same cluster.
func TestPromotion(t *testing.T) {
	faults := []struct {
		name   string
		inject func(primary *postgrestest.Server)
	}{
		{"killed", (*postgrestest.Server).Kill},
		{"frozen", (*postgrestest.Server).Freeze},
		{"read-only", func(primary *postgrestest.Server) { primary.Set("default_transaction_read_only", "on") }},
	}
	for _, fault := range faults {
		t.Run(fault.name+" strict", func(t *testing.T) { promote(t, true, fault.inject) })
		t.Run(fault.name+" eventual", func(t *testing.T) { promote(t, false, fault.inject) })
	}
}

func promote(t *testing.T, strict bool, inject func(primary *postgrestest.Server)) {
	primary := postgrestest.Start(t, "max_connections = 300") // the default pool grows with the number of CPUs
	standby, url := primary.StartStandby()
	s := size{members: 3, stateDB: url}
	if strict {
		s.store = &postgresStore{Server: primary, url: url}
	}
	f := startCluster(t, s)
	f.expectedError = removedRepeatedly
	r := &stateRun{testCluster: f, database: &postgresDatabase{standby, url + " connect_timeout=2"}, node: f.connect()}
	halt := r.writeAll(0)
	defer halt()
	background.Sleep(t.Context(), 3*time.Second)

	used := f.usage()
	inject(primary)
	standby.Promote()
	promoted := time.Now()
	r.recovers(0)
	took, others := time.Since(promoted), f.usage().others(used)
	t.Logf("%s: saves resumed %.1f s after the promotion; other processes used %.0f%% of the CPU", t.Name(), took.Seconds(), 100*others)
	if took > resumeDeadline {
		soak.Latef(t, "saves resumed after %v, want at most %v", took, resumeDeadline)
	}

	f.members = append(f.members, nil)
	f.start(len(f.members) - 1)
	f.converge()
	r.recovers(0)
	halt()
	r.verify()
}
