//go:build integration

package integration_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/internal/soak"
	"github.com/protocluster/workshop/pkg/protocluster/integration/internal/checker"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
)

// failoverTable measures failover in each configuration and returns a Markdown table.
// All processes run on this machine. Members with different host addresses cannot
// verify each other's exit, so they fail over as they would on separate machines.
func failoverTable(t *testing.T, kills int) string {
	configurations := []struct {
		name, label string
		size        size
	}{
		{"separate hosts", "Strict kinds, three members on separate hosts", size{servers: 3, members: 3}},
		{"same host", "Strict kinds, three members on one host", size{servers: 3, members: 3, layout: layout{sameHost: true}}},
		{"parent", "Strict kinds, three members on separate hosts, each with a parent process",
			size{servers: 3, members: 3, layout: layout{parents: true}}},
		{"two members", "Strict kinds, two members on separate hosts", size{servers: 3, members: 2}},
		{"eventual", "Eventual kinds (`automanaged` and `disthash`), three members", size{members: 3}},
	}
	var table strings.Builder
	table.WriteString("| Configuration | Kills | p50 | Maximum |\n|---|--:|--:|--:|\n")
	for _, c := range configurations {
		t.Run(c.name, func(t *testing.T) {
			c.size.clients = 1
			times := measureFailover(t, c.size, kills)
			fmt.Fprintf(&table, "| %s | %d | %.2f s | %.2f s |\n", c.label, kills, quantile(times, 0.5).Seconds(), quantile(times, 1).Seconds())
		})
	}
	return table.String()
}

// measureFailover repeatedly kills and replaces a random member. It returns the time
// from each SIGKILL until all of 1,000 virtual actors had responded again.
func measureFailover(t *testing.T, s size, kills int) (times []time.Duration) {
	b := &faultRound{testCluster: startCluster(t, s), rng: soak.Rand(t)}
	identities := names("failover", 1000)
	for range kills {
		b.converge()
		b.answered(b.sweep(identities, waitTimeout))
		// The jitter spreads the kills over the heartbeat interval.
		background.Sleep(t.Context(), time.Second+time.Duration(b.rng.IntN(500))*time.Millisecond)
		slot := b.rng.IntN(len(b.members))
		victim, killed := b.members[slot], checker.Now()
		require.NoError(t, victim.crash())
		result := b.sweep(identities, waitTimeout)
		b.answered(result)
		t.Logf("failover from %s took %v", victim.config.Process, result.Last-killed)
		times = append(times, result.Last-killed)
		b.kill(slot)
		b.start(slot)
	}
	if b.store != nil { // eventual kinds do not guarantee a single activation
		b.verify()
	}
	return times
}
