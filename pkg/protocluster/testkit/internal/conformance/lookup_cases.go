package conformance

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/testkit/internal/rig"
)

func three() [][]string { return [][]string{{"user"}, {"user"}, {"user"}} }

func lookupAgreement(t *testing.T, lookup subject) {
	all := newLookupHosts(t, lookup, three()...)
	ids := identities("user", 300)
	want := all.locate(all.hosts[0], ids)
	for _, h := range all.hosts[1:] {
		if got := all.locate(h, ids); !maps.Equal(got, want) {
			t.Errorf("%s and %s disagree on the placement of 300 identities", h.self.ID, all.hosts[0].self.ID)
		}
	}
	for _, h := range all.hosts {
		if got := len(h.active); got < 50 {
			t.Errorf("%s has %d of 300 identities, want at least 50", h.self.ID, got)
		}
	}
}

func lookupServe(t *testing.T, lookup subject) {
	all := newLookupHosts(t, lookup, three()...)
	for id, home := range all.locate(all.hosts[0], identities("user", 50)) {
		for _, h := range all.hosts {
			starts := h.starts
			pid, err := h.locator.Serve(t.Context(), id)
			if h.self.Address != home && h.starts != starts {
				t.Errorf("Serve(%s) on %s activated it, but its owner is %s", id, h.self.Address, home)
			}
			moved, refused := errors.AsType[*cluster.MovedError](err)
			switch {
			case h.self.Address == home && (err != nil || pid.Address != home):
				t.Errorf("Serve(%s) on its owner = %v, %v, want a local PID", id, pid, err)
			case h.self.Address != home && (!refused || moved.Owner.Address != home || !errors.Is(err, actor.ErrNotDelivered)):
				t.Errorf("Serve(%s) on %s = %v, %v, want a MovedError to %s", id, h.self.Address, pid, err, home)
			}
		}
	}
}

func lookupNoHost(t *testing.T, lookup subject) {
	all := newLookupHosts(t, lookup, three()[:2]...)
	id := cluster.Identity{Kind: "order", Identity: "1"}
	_, err := all.hosts[0].locator.Locate(t.Context(), id)
	if nobody, ok := errors.AsType[*cluster.NoHostError](err); !ok || nobody.ID != id || len(nobody.Members) != 2 {
		t.Errorf("Locate(%s) = %v, want a NoHostError with both members", id, err)
	}
}

func lookupKinds(t *testing.T, lookup subject) {
	all := newLookupHosts(t, lookup, []string{"user"}, []string{"order", "user"}, nil)
	for kind, want := range map[string][]string{"order": {rig.Address(1)}, "user": {rig.Address(0), rig.Address(1)}} {
		homes := slices.Sorted(maps.Values(all.locate(all.hosts[2], identities(kind, 100))))
		if got := slices.Compact(homes); !slices.Equal(got, want) {
			t.Errorf("kind %q is placed on %v, want %v", kind, got, want)
		}
	}
}

func lookupLeave(t *testing.T, lookup subject) {
	all := newLookupHosts(t, lookup, three()...)
	before := all.locate(all.hosts[0], identities("user", 300))
	leaver := all.hosts[2].self
	leaving := leaver
	leaving.Status = cluster.Leaving
	for _, members := range [][]cluster.Member{{all.hosts[0].self, all.hosts[1].self, leaving}, {all.hosts[0].self, all.hosts[1].self}} {
		all.show(members...)
		for id, home := range all.locate(all.hosts[0], identities("user", 300)) {
			if home == leaver.Address {
				t.Errorf("%s is placed on a departing member", id)
			}
			if was := before[id]; was != leaver.Address && was != home {
				t.Errorf("%s moved from %s to %s, although neither is leaving", id, was, home)
			}
		}
	}
}

func lookupJoin(t *testing.T, lookup subject) {
	all := newLookupHosts(t, lookup, three()...)
	joiner := all.hosts[2].self
	all.show(all.hosts[0].self, all.hosts[1].self)
	before := all.locate(all.hosts[0], identities("user", 300))
	joining := joiner
	joining.Status = cluster.Joining
	all.show(all.hosts[0].self, all.hosts[1].self, joining)
	if got := all.locate(all.hosts[0], identities("user", 300)); !maps.Equal(got, before) {
		t.Errorf("identities moved to a member that is not up yet")
	}
	all.show(all.hosts[0].self, all.hosts[1].self, joiner)
	for id, home := range all.locate(all.hosts[0], identities("user", 300)) {
		if was := before[id]; was != home && home != joiner.Address {
			t.Errorf("%s moved from %s to %s, which is not the joining member", id, was, home)
		}
	}
}

func lookupEvicts(t *testing.T, lookup subject) {
	all := newLookupHosts(t, lookup, three()...)
	all.show(all.hosts[0].self, all.hosts[1].self)
	ids := identities("user", 300)
	all.locate(all.hosts[0], ids)
	all.show(all.hosts[0].self, all.hosts[1].self, all.hosts[2].self)
	homes := all.locate(all.hosts[1], ids)
	for _, h := range all.hosts {
		for id := range h.active {
			if homes[id] != h.self.Address {
				t.Errorf("%s is still active on %s, but its owner is %s", id, h.self.Address, homes[id])
			}
		}
	}
}

func lookupMoves(t *testing.T, lookup subject) {
	all := newLookupHosts(t, lookup, three()...)
	ids, members := identities("user", 300), all.view.Members
	after := all.locate(all.hosts[1], ids)
	all.show(members[:2]...)
	for id, home := range all.locate(all.hosts[1], ids) {
		if home != members[0].Address || after[id] != members[2].Address {
			continue
		}
		all.hosts[0].Retain(func(cluster.Identity) bool { return false })
		all.hosts[0].during = func() { all.show(members...) }
		pid, err := all.hosts[0].locator.Locate(t.Context(), id)
		_, moved := errors.AsType[*cluster.MovedError](err)
		followed := err == nil && pid.Address == members[2].Address
		if !moved && !followed || all.hosts[0].active[id] {
			t.Errorf("Locate(%s) = %v, %v during a move to %s, and active on the old owner = %v; want a MovedError or "+
				"the new PID, and false",
				id, pid, err, members[2].Address, all.hosts[0].active[id])
		}
		return
	}
	t.Fatal("none of 300 identities moved to the third member")
}

func lookupOne(t *testing.T, lookup subject) {
	grains := &lookupGrains{pause: map[string]time.Duration{"0": 100 * time.Millisecond}}
	nodes := grains.cluster(t, lookup, 3)
	var callers sync.WaitGroup
	var homes sync.Map
	for i := range 100 {
		callers.Go(func() {
			home, err := cluster.Request[any](t.Context(), nodes[i%3].Cluster, identities("user", 1)[0], "where")
			if err != nil {
				t.Errorf("Request: %v", err)
			}
			homes.Store(home, true)
		})
	}
	callers.Wait()
	count := 0
	homes.Range(func(any, any) bool { count++; return true })
	if grains.started.Load() != 1 || grains.handled.Load() != 100 || count != 1 {
		t.Errorf("%d activations on %d members handled %d messages, want one activation to handle all 100",
			grains.started.Load(), count, grains.handled.Load())
	}
}

func lookupFailed(t *testing.T, lookup subject) {
	grains := new(lookupGrains)
	grains.broken.Store(true)
	nodes := grains.cluster(t, lookup, 3)
	for i, n := range nodes {
		_, err := cluster.Request[any](t.Context(), n.Cluster, identities("user", 1)[0], "where")
		if failed, ok := errors.AsType[*cluster.ActivationError](err); !ok || !strings.Contains(failed.Error(), "broken") {
			t.Errorf("Request = %v, want an ActivationError with the reason", err)
		}
		if got, want := grains.started.Load(), int64(i+1); got != want {
			t.Errorf("%d activation attempts, want %d (one per request)", got, want)
		}
	}
	grains.broken.Store(false)
	for _, n := range nodes {
		if _, err := cluster.Request[any](t.Context(), n.Cluster, identities("user", 1)[0], "where"); err != nil {
			t.Errorf("Request after the cause was removed: %v", err)
		}
	}
}

func lookupCanceled(t *testing.T, lookup subject) {
	grains := &lookupGrains{pause: map[string]time.Duration{"0": time.Second}}
	nodes := grains.cluster(t, lookup, 3)
	id := identities("user", 1)[0]
	pid, err := nodes[0].Locate(t.Context(), id)
	if err != nil {
		t.Fatalf("Locate(%s): %v", id, err)
	}
	home := slices.IndexFunc(nodes, func(n *rig.Node) bool { return rig.Address(n.Number) == pid.Address })
	// not the owner, so its lookups are remote
	other := nodes[slices.IndexFunc(nodes, func(n *rig.Node) bool { return n.Number != 0 && n.Number != home })]
	if err := cluster.Send(t.Context(), nodes[home].Cluster, id, &actor.PoisonPill{}); err != nil {
		t.Fatal(err)
	}
	rig.Advance(time.Second)
	var callers sync.WaitGroup
	ctx, cancel := context.WithCancel(t.Context())
	callers.Go(func() {
		if _, err := other.Locate(ctx, id); !errors.Is(err, context.Canceled) {
			t.Errorf("canceled Locate = %v, want context.Canceled", err)
		}
	})
	synctest.Wait()
	callers.Go(func() {
		if _, err := other.Locate(t.Context(), id); err != nil {
			t.Errorf("Locate concurrent with a canceled one: %v", err)
		}
	})
	synctest.Wait()
	cancel()
	callers.Wait()
	if got := grains.started.Load(); got != 2 {
		t.Errorf("%d activations, want 2", got)
	}
}

func lookupSlow(t *testing.T, lookup subject) {
	ids := identities("user", 100)
	grains := &lookupGrains{pause: map[string]time.Duration{ids[0].Identity: time.Minute}}
	nodes := grains.cluster(t, lookup, 3)
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	var slow sync.WaitGroup
	for _, n := range nodes {
		slow.Go(func() {
			if _, err := n.Locate(ctx, ids[0]); err != nil {
				t.Errorf("Locate of a slow identity: %v", err)
			}
		})
	}
	begin := time.Now()
	for _, n := range nodes {
		for _, id := range ids[1:] {
			if _, err := n.Locate(t.Context(), id); err != nil {
				t.Fatalf("Locate(%s) concurrent with a slow identity: %v", id, err)
			}
		}
	}
	if took := time.Since(begin); took > time.Second {
		t.Errorf("locating 99 identities took %v while another was slow, want no delay", took)
	}
	slow.Wait()
}
