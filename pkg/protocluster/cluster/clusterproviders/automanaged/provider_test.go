package automanaged_test

import (
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/protocluster/workshop/internal/soak"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/automanaged"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// address returns the remote address of node i.
func address(i int) string { return fmt.Sprintf("10.0.0.%d:8090", i) }

func host(i int) string { return fmt.Sprintf("10.0.0.%d", i) }

func seed(i int) string { return fmt.Sprintf("10.0.0.%d:6330", i) }

// start runs nodes 1 to n with the given seeds, each on its own host.
func start(t testing.TB, network *testkit.Network, n int, seeds ...string) []*node {
	t.Helper()
	var nodes []*node
	for i := 1; i <= n; i++ {
		nodes = append(nodes, run(t, automanaged.New(seeds...), network.Host(host(i)), address(i)))
	}
	return nodes
}

func TestJoin_ConcurrentStart(t *testing.T) {
	for _, tt := range []struct {
		name  string
		seeds []string
	}{
		{"one seed", []string{seed(1)}},
		{"two seeds", []string{seed(2), seed(1)}},
		{"three seeds", []string{seed(1), seed(2), seed(3)}},
		{"a seed that never starts", []string{seed(9), seed(2)}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				allSee(t, start(t, testkit.NewNetwork(), 3, tt.seeds...)...)
			})
		})
	}
}

func TestOneHostSharesTheSeeds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		laptop := testkit.NewNetwork().Host("127.0.0.1")
		provider := automanaged.New()
		var nodes []*node
		for i := range 3 {
			nodes = append(nodes, run(t, provider, laptop, fmt.Sprintf("127.0.0.1:%d", 8090+i)))
		}
		allSee(t, nodes...)
	})
}

func TestANodeThatOtherMachinesCannotFindWarns(t *testing.T) {
	for _, tt := range []struct {
		name     string
		provider *automanaged.Provider
		address  string
		want     string // empty if no warning is expected
	}{
		{"a routable address", automanaged.New(), "10.0.0.7:8080", "such as 10.0.0.7:6330"},
		{"a host name", automanaged.New("127.0.0.1:7000"), "m7:8080", "such as m7:7000"},
		{"an IPv6 address", automanaged.New(), "[fd00::7]:8080", "such as [fd00::7]:6330"},
		{"a loopback address", automanaged.New(), "127.0.0.1:8080", ""},
		{"localhost", automanaged.New(), "localhost:8080", ""},
		{"one process", automanaged.NewWithLease(func() string { return "127.0.0.1:0" }), "10.0.0.7:8080", ""},
		{"an explicit Bind", automanaged.NewWith(automanaged.Config{Bind: "127.0.0.1:0"}), "10.0.0.7:8080", ""},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				log := &lines{Handler: slog.DiscardHandler}
				n := run(t, tt.provider, testkit.NewNetwork().Host("127.0.0.1"), tt.address, logTo(log))
				n.sees(t, n)
				testkit.Advance(time.Minute)
				switch all := log.count("WARN"); {
				case tt.want == "" && all > 0:
					t.Errorf("%d warnings, want none:\n%s", all, strings.Join(log.text, "\n"))
				case tt.want != "" && (all != 1 || log.count(tt.want) != 1):
					t.Errorf("%d warnings, want one with %q:\n%s", all, tt.want, strings.Join(log.text, "\n"))
				}
			})
		})
	}
}

func TestNodesOfOneLeaseFindEachOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		laptop := testkit.NewNetwork().Host("127.0.0.1")
		provider := automanaged.NewWithLease(func() string { return "127.0.0.1:0" })
		a := run(t, provider, laptop, "127.0.0.1:8091")
		b := run(t, provider, laptop, "127.0.0.1:8092")
		other := run(t, provider, laptop, "127.0.0.1:8093", inCluster("bakery"))
		client := run(t, provider, laptop, "", asClient())
		allSee(t, a, b)
		client.sees(t, a, b)
		other.sees(t, other)
	})
}

func TestFirstReport_SingleNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := start(t, testkit.NewNetwork(), 1, seed(1))[0]
		n.sees(t, n)
		if _, reports := n.view(); reports != 1 {
			t.Errorf("%d reports, want 1", reports)
		}
	})
}

func TestFirstReportOfAJoinIsComplete(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := testkit.NewNetwork()
		nodes := start(t, network, 5, seed(1))
		allSee(t, nodes...)
		late := run(t, automanaged.New(seed(1)), network.Host(host(6)), address(6))
		late.until(t, "a first report", func(members []cluster.Member) bool { return true })
		if members, _ := late.view(); len(members) != 6 {
			t.Errorf("first view = %v, want six members", members)
		}
	})
}

func TestReport_CoalescesJoins(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		nodes := start(t, testkit.NewNetwork(), 20, seed(1))
		allSee(t, nodes...)
		for _, n := range nodes {
			if _, reports := n.view(); reports > 8 {
				t.Errorf("%d reports for 20 concurrent joins, want at most 8", reports)
			}
		}
	})
}

func TestAChangeOfStatusIsSeenByOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		nodes := start(t, testkit.NewNetwork(), 3, seed(1))
		allSee(t, nodes...)
		for _, status := range []cluster.Status{cluster.Up, cluster.Leaving} {
			nodes[1].become(func(m *cluster.Member) { m.Status = status })
			began := time.Now()
			allSee(t, nodes...)
			if took := time.Since(began); took > 500*time.Millisecond {
				t.Errorf("status %v reached all nodes after %v, want at most 500ms", status, took)
			}
		}
	})
}

func TestANodeThatLeavesIsGoneWhenRunReturns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		nodes := start(t, testkit.NewNetwork(), 3, seed(1))
		allSee(t, nodes...)
		began := time.Now()
		nodes[0].leave(t)
		allSee(t, nodes[1:]...)
		if took := time.Since(began); took > time.Second {
			t.Errorf("leaving took %v, want at most 1s", took)
		}
	})
}

func TestACrashedNodeIsDropped(t *testing.T) {
	for _, members := range []int{2, 3, 5, 12} {
		t.Run(fmt.Sprint(members, " members"), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				network := testkit.NewNetwork()
				nodes := start(t, network, members, seed(1), seed(2))
				allSee(t, nodes...)
				began := time.Now()
				network.Kill(host(members))
				allSee(t, nodes[:members-1]...)
				if took := time.Since(began); took < 750*time.Millisecond || took > 2500*time.Millisecond {
					t.Errorf("dropped after %v, want 0.75 to 2.5s", took)
				}
			})
		})
	}
}

func TestRestart_ReplacesPredecessor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := testkit.NewNetwork()
		nodes := start(t, network, 3, seed(1), seed(2), seed(3))
		allSee(t, nodes...)
		for _, i := range []int{3, 1} {
			testkit.Advance(time.Second)
			network.Kill(host(i))
			began := time.Now()
			nodes[i-1] = run(t, automanaged.New(seed(1), seed(2), seed(3)), network.Host(host(i)), address(i))
			allSee(t, nodes...)
			if took := time.Since(began); took > 500*time.Millisecond {
				t.Errorf("node %d was replaced after %v, want 500ms", i, took)
			}
			testkit.Advance(10 * time.Second)
			allSee(t, nodes...)
		}
	})
}

// A machine whose clock was ahead restarts with the correct time.
func TestRestart_ClockSetBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := testkit.NewNetwork()
		observer := run(t, automanaged.New(seed(1)), network.Host(host(1)), address(1))
		ahead := automanaged.Ahead(automanaged.New(seed(1), seed(2)), time.Hour)
		allSee(t, observer, run(t, ahead, network.Host(host(2)), address(2)))
		network.Kill(host(2))
		began := time.Now()
		allSee(t, observer, run(t, automanaged.New(seed(1), seed(2)), network.Host(host(2)), address(2)))
		if took := time.Since(began); took > 500*time.Millisecond {
			t.Errorf("the node was replaced after %v, want 500ms", took)
		}
	})
}

func TestPartition_BriefOneDropsNoMember(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := testkit.NewNetwork()
		nodes := start(t, network, 3, seed(1))
		allSee(t, nodes...)
		_, before := nodes[0].view()
		network.Isolate(host(2))
		testkit.Advance(600 * time.Millisecond)
		network.HealAll()
		testkit.Advance(10 * time.Second)
		allSee(t, nodes...)
		if _, after := nodes[0].view(); after != before {
			t.Errorf("%d reports since the partition, want none", after-before)
		}
	})
}

func TestAPausedNodeIsDroppedAndComesBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := testkit.NewNetwork()
		nodes := start(t, network, 4, seed(1))
		allSee(t, nodes...)
		for _, i := range []int{1, 4} {
			network.Pause(host(i))
			for j, n := range nodes {
				if j+1 != i {
					n.sees(t, slices.Concat(nodes[:i-1], nodes[i:])...)
				}
			}
			testkit.Advance(30 * time.Second)
			network.Resume(host(i))
			began := time.Now()
			allSee(t, nodes...)
			if took := time.Since(began); took > 10*time.Second {
				t.Errorf("node %d was back after %v, want 10s", i, took)
			}
		}
	})
}

func TestDuplicateAddress_LatestWins(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := testkit.NewNetwork()
		log := &lines{Handler: slog.DiscardHandler}
		observer := run(t, automanaged.New(seed(1)), network.Host(host(1)), address(1), logTo(log))
		logged := &lines{Handler: slog.DiscardHandler}
		early := run(t, automanaged.New(seed(1)), network.Host(host(2)), address(9), logTo(logged)) // as can happen behind NAT
		allSee(t, observer, early)
		testkit.Advance(time.Second)
		late := run(t, automanaged.New(seed(1)), network.Host(host(3)), address(9))
		observer.sees(t, observer, late)
		late.sees(t, observer, late)
		testkit.Advance(time.Second) // let early learn about late too
		early.sees(t, observer, early)
		late.leave(t)
		observer.sees(t, observer, early)
		if got := log.count("started later at the same address " + address(9)); got != 1 {
			t.Errorf("%d lines about the address, want 1", got)
		}
		if got := logged.count("give each node its own address"); got != 1 {
			t.Errorf("the node that shares the address logged %d lines about it, want 1", got)
		}
	})
}

func TestPartition_MergesAfterHealing(t *testing.T) {
	for _, tt := range []struct {
		name        string
		left, right []int
		cut         time.Duration
	}{
		{"only the seed is partitioned", []int{1}, []int{2, 3, 4}, time.Minute},
		{"the seed and another node", []int{1, 2}, []int{3, 4}, 5 * time.Minute},
		{"a node that is not a seed", []int{1, 2, 3}, []int{4}, 10 * time.Minute},
	} {
		if !soak.Long() {
			tt.cut /= 5
		}
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				network := testkit.NewNetwork()
				nodes := start(t, network, 4, seed(1))
				allSee(t, nodes...)
				for _, a := range tt.left {
					for _, b := range tt.right {
						network.Partition(host(a), host(b))
					}
				}
				for _, side := range [][]int{tt.left, tt.right} {
					var half []*node
					for _, i := range side {
						half = append(half, nodes[i-1])
					}
					allSee(t, half...)
				}
				testkit.Advance(tt.cut)
				network.HealAll()
				began := time.Now()
				allSee(t, nodes...)
				if took := time.Since(began); took > 5*time.Second {
					t.Errorf("merged after %v, want at most 5s", took)
				}
			})
		})
	}
}

func TestPartition_AtStartup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := testkit.NewNetwork()
		network.Partition(host(1), host(2))
		nodes := start(t, network, 2, seed(1), seed(2))
		for _, n := range nodes {
			n.sees(t, n)
		}
		network.HealAll()
		allSee(t, nodes...)
	})
}

func TestLongKindListsPropagate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := testkit.NewNetwork()
		nodes := start(t, network, 3, seed(1))
		allSee(t, nodes...)
		var many []string
		for i := range 200 {
			many = append(many, fmt.Sprintf("kind-%03d-%s", i, strings.Repeat("<é>", 30)))
		}
		long := run(t, automanaged.New(seed(1)), network.Host(host(4)), address(4), hosting(many...))
		late := run(t, automanaged.New(seed(1)), network.Host(host(5)), address(5), hosting(many[:100]...))
		nodes = append(nodes, long, late)
		allSee(t, nodes...)
		long.become(func(m *cluster.Member) { m.Kinds = many[50:] })
		late.become(func(m *cluster.Member) { m.Kinds = nil })
		allSee(t, nodes...)
	})
}

func TestTooManyKindsAreRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var many []string
		for i := range 300 {
			many = append(many, fmt.Sprint(i, strings.Repeat("x", 240)))
		}
		n := run(t, automanaged.New(seed(1)), testkit.NewNetwork().Host(host(1)), address(1), hosting(many...))
		mentions(t, n.failed(t), "cannot announce", "300 kinds", "65536")
	})
}

func TestClientsSeeAndAreNotSeen(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := testkit.NewNetwork()
		nodes := start(t, network, 2, seed(1))
		allSee(t, nodes...)
		_, before := nodes[0].view()
		client := run(t, automanaged.New(seed(1)), network.Host(host(7)), "client-7", asClient())
		client.sees(t, nodes...)
		testkit.Advance(5 * time.Second)
		if members, after := nodes[0].view(); after != before {
			t.Errorf("view = %v, want no new report when a client joins", members)
		}
		network.Kill(host(2))
		client.sees(t, nodes[0])
	})
}

func TestAClientOnASeedsHostDoesNotTakeTheSeed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := testkit.NewNetwork()
		client := run(t, automanaged.New(seed(1)), network.Host(host(1)), "client", asClient())
		testkit.Advance(time.Second)
		member := run(t, automanaged.New(seed(1)), network.Host(host(1)), address(1))
		client.sees(t, member)
	})
}

func TestAnIsolatedNodeLeavesInTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := testkit.NewNetwork()
		nodes := start(t, network, 3, seed(1))
		allSee(t, nodes...)
		network.Isolate(host(3))
		testkit.Advance(700 * time.Millisecond)
		began := time.Now()
		nodes[2].leave(t)
		if took := time.Since(began); took > 3*time.Second {
			t.Errorf("leaving took %v, want 3s", took)
		}
	})
}
