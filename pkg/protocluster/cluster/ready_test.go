package cluster_test

import (
	"errors"
	"testing"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/disthash"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// Self and Ready track a member from before Join until after Leave.
func TestReady_FromJoinToLeave(t *testing.T) {
	for name, lookup := range map[string]cluster.IdentityLookup{"eventual": disthash.New(), "strict": partition.New()} {
		t.Run(name, func(t *testing.T) {
			testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
				n := c.New()
				if _, in := n.Self(); in || !errors.Is(n.Ready(), cluster.ErrNotJoined) {
					t.Errorf("before Join: Self ok = %t, Ready = %v", in, n.Ready())
				}
				if err := n.Join(t.Context()); err != nil {
					t.Fatal(err)
				}
				if err := n.AwaitReady(within(t, 5*time.Second)); err != nil {
					t.Errorf("after Join: AwaitReady = %v", err)
				}
				me, in := n.Self()
				if !in || me.ID != n.System().ID() || me.Status != cluster.Up || me.Address != testkit.NodeAddress(1) {
					t.Errorf("after Join: Self = %+v, %t", me, in)
				}
				c.Leave(1)
				if _, in := n.Self(); in || !errors.Is(n.Ready(), cluster.ErrClosed) || !errors.Is(n.AwaitReady(t.Context()), cluster.ErrClosed) {
					t.Errorf("after Leave: Self ok = %t, Ready = %v", in, n.Ready())
				}
			}, testkit.WithKinds(newRecorder().kind("user")), testkit.WithLookup(lookup))
		})
	}
}

// A member that was removed during a pause is not ready, and reports its new ID after it
// rejoins.
func TestReady_AfterRemoval(t *testing.T) {
	testkit.Run(t, 3, func(t *testing.T, c *testkit.Cluster) {
		n := c.Node(2)
		before, _ := n.Self()
		c.Pause(2)
		testkit.Advance(10 * time.Second)
		wantError(t, n.Ready(), "no lease")
		wantError(t, n.AwaitReady(within(t, time.Second)), "no lease")
		c.Resume(2)
		if err := n.AwaitReady(within(t, time.Minute)); err != nil {
			t.Fatalf("AwaitReady after resuming: %v", err)
		}
		after, in := n.Self()
		if !in || after.ID == before.ID || after.ID != n.System().ID() || after.Address != before.Address || after.Status != cluster.Up {
			t.Errorf("Self after a pause = %+v, %t; want a new ID for %+v", after, in, before)
		}
	}, testkit.WithKinds(newRecorder().kind("user")), testkit.WithLookup(partition.New()))
}

// A single removal has no penalty. Repeated removals delay rejoining and log an error.
func TestReady_AfterRepeatedRemovals(t *testing.T) {
	out := new(logs)
	testkit.Run(t, 3, func(t *testing.T, c *testkit.Cluster) {
		for i := range 3 {
			if lines := out.lines("level=ERROR"); len(lines) > 0 {
				t.Errorf("unexpected errors after %d removals: %q", i, lines)
			}
			if barred := c.Node(2).Stats().Barred; barred.IsZero() != (i < 2) || barred.After(time.Now()) {
				t.Errorf("after %d removals, at %v, Barred = %v", i, time.Now(), barred)
			}
			c.Pause(2)
			testkit.Advance(5 * time.Second)
			c.Resume(2)
			if err := c.Node(2).AwaitReady(within(t, 10*time.Second)); err != nil {
				t.Fatal(err)
			}
		}
		if lines := out.lines("level=ERROR", "being removed repeatedly", "times=3"); len(lines) != 1 {
			t.Errorf("errors after 3 removals = %q, want one about repeated removals", out.lines("level=ERROR"))
		}
	}, testkit.WithKinds(newRecorder().kind("user")), testkit.WithLookup(partition.New()), testkit.WithClusterLogger(out.logger()))
}

func TestReady_Client(t *testing.T) {
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		client := c.AddClient()
		if _, in := client.Self(); in || client.Ready() != nil {
			t.Errorf("client: Self ok = %t, Ready = %v, want false and nil", in, client.Ready())
		}
		c.Leave(0)
		testkit.Advance(10 * time.Second)
		wantError(t, client.Ready(), "no member is up")
	})
}

// A node whose provider has failed reports ErrStranded.
func TestReady_ProviderFailed(t *testing.T) {
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		n := c.New(func(c *cluster.Config) { c.Provider = failingProvider{c.Provider} })
		if err := n.Join(t.Context()); err != nil {
			t.Fatal(err)
		}
		testkit.Advance(time.Minute)
		wantError(t, n.Ready(), "out of paper; restart this node")
		if !errors.Is(n.Ready(), cluster.ErrStranded) || errors.Is(c.Node(0).Ready(), cluster.ErrStranded) {
			t.Errorf("Ready = %v, and %v on a healthy node; want only the first to match ErrStranded", n.Ready(), c.Node(0).Ready())
		}
	})
}
