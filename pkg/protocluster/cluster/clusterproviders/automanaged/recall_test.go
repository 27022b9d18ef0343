package automanaged_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/automanaged"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// Partitioned members and clients rejoin even after the seed that admitted them has left.
func TestPartition_RejoinsWithoutSeed(t *testing.T) {
	for _, cut := range []time.Duration{4 * time.Second, 5 * time.Minute} {
		synctest.Test(t, func(t *testing.T) {
			network := testkit.NewNetwork()
			p := automanaged.New(seed(1))
			first := run(t, p, network.Host(host(1)), address(1))
			second := run(t, p, network.Host(host(2)), address(2))
			third := run(t, p, network.Host(host(3)), address(3))
			client := run(t, p, network.Host(host(4)), address(4), asClient())
			allSee(t, first, second, third)
			client.sees(t, first, second, third)
			first.leave(t)
			allSee(t, second, third)
			client.sees(t, second, third)
			network.Isolate(host(2))
			network.Isolate(host(4))
			testkit.Advance(cut)
			second.sees(t, second)
			third.sees(t, third)
			client.sees(t)
			network.HealAll()
			testkit.Advance(max(3*time.Second, cut/2))
			for name, n := range map[string]*node{"the partitioned member": second, "the other member": third, "the client": client} {
				if members, _ := n.view(); len(members) != 2 {
					t.Errorf("%s sees %v after a partition of %v, want both members", name, members, cut)
				}
			}
		})
	}
}

// The only seed knows no peers after a restart. The other members find it quickly,
// however often it restarts.
func TestRestart_OnlySeedRepeatedly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := testkit.NewNetwork()
		p := automanaged.New(seed(1))
		first := run(t, p, network.Host(host(1)), address(1))
		second := run(t, p, network.Host(host(2)), address(2))
		for restart := range 4 {
			allSee(t, first, second)
			first.become(func(m *cluster.Member) { m.Status = cluster.Leaving })
			allSee(t, first, second)
			first.leave(t)
			second.sees(t, second)
			first = run(t, p, network.Host(host(1)), address(1))
			began := time.Now()
			allSee(t, first, second)
			if took := time.Since(began); took > 2*time.Second {
				t.Errorf("restart %d: the members found each other after %v, want 2 s at most", restart, took)
			}
		}
	})
}
