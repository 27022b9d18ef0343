// Package conformance implements testkit's suites for providers, view stores and identity lookups.
package conformance

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/testkit/internal/rig"
)

// Lookup implements testkit.TestLookup.
func Lookup(t *testing.T, start rig.Start, lookup func(t testing.TB) cluster.IdentityLookup) {
	tests := []struct {
		name string
		run  func(t *testing.T, lookup subject)
	}{
		{"all members agree", lookupAgreement},
		{"a member serves only the identities it owns", lookupServe},
		{"no member hosts the kind", lookupNoHost},
		{"a kind is placed only on its hosts", lookupKinds},
		{"only a departing member's identities move", lookupLeave},
		{"identities move only to a joining member", lookupJoin},
		{"a moved identity is evicted", lookupEvicts},
		{"an identity that moves during activation is evicted", lookupMoves},
		{"100 callers, one activation", lookupOne},
		{"a failed activation is reported and not cached", lookupFailed},
		{"a canceled caller does not affect others", lookupCanceled},
		{"a slow identity does not block others", lookupSlow},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { test.run(t, subject{lookup(t), start}) })
		})
	}
}

// A subject is the lookup under test.
type subject struct {
	cluster.IdentityLookup

	start rig.Start
}

// lookupHosts is a set of fake members for testing locators.
type lookupHosts struct {
	t     *testing.T
	view  *cluster.View
	hosts []*lookupHost
}

// lookupHost is a cluster.Host that only records its activations.
type lookupHost struct {
	all     *lookupHosts
	self    cluster.Member
	locator cluster.Locator

	mu     sync.Mutex
	active map[cluster.Identity]bool
	starts int
	during func() // if not nil, called by each Activate
}

var _ cluster.Host = (*lookupHost)(nil)

// newLookupHosts returns one member for each list of kinds. All of them are up.
func newLookupHosts(t *testing.T, lookup subject, kinds ...[]string) *lookupHosts {
	t.Helper()
	all := &lookupHosts{t: t, view: &cluster.View{}}
	var members []cluster.Member
	for i, k := range kinds {
		m := cluster.Member{ID: fmt.Sprint("member-", i), Address: rig.Address(i), Kinds: k, Status: cluster.Up}
		members = append(members, m)
		h := &lookupHost{all: all, self: m, active: make(map[cluster.Identity]bool)}
		var err error
		h.locator, err = lookup.Bind(h)
		if err != nil {
			t.Fatalf("Bind: %v", err)
		}
		all.hosts = append(all.hosts, h)
		t.Cleanup(func() {
			if err := h.locator.Close(t.Context()); err != nil && t.Context().Err() == nil {
				t.Errorf("Close: %v", err)
			}
		})
	}
	all.show(members...)
	return all
}

// show installs a new view with the given members.
func (a *lookupHosts) show(members ...cluster.Member) {
	a.view = &cluster.View{Epoch: a.view.Epoch + 1, Members: members}
	for _, h := range a.hosts {
		h.locator.Update(a.view)
	}
	synctest.Wait()
}

// locate returns the address of each identity according to h.
func (a *lookupHosts) locate(h *lookupHost, ids []cluster.Identity) map[cluster.Identity]string {
	a.t.Helper()
	homes := make(map[cluster.Identity]string)
	for _, id := range ids {
		pid, err := h.locator.Locate(a.t.Context(), id)
		if err != nil {
			a.t.Fatalf("Locate(%s) on %s: %v", id, h.self.ID, err)
		}
		homes[id] = pid.Address
	}
	return homes
}

func (h *lookupHost) Self() cluster.Member { return h.self }
func (h *lookupHost) View() *cluster.View  { return h.all.view }

func (h *lookupHost) Activate(_ context.Context, id cluster.Identity) (*actor.PID, error) {
	if h.during != nil {
		h.during()
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.active[id] = true
	h.starts++
	return actor.NewPID(h.self.Address, id.String()), nil
}

func (h *lookupHost) Ask(ctx context.Context, m cluster.Member, id cluster.Identity) (*actor.PID, error) {
	for _, other := range h.all.hosts {
		if other.self.ID == m.ID {
			return other.locator.Serve(ctx, id)
		}
	}
	return nil, errors.New("no such member")
}

func (h *lookupHost) Retain(keep func(cluster.Identity) bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for id := range h.active {
		if !keep(id) {
			delete(h.active, id)
		}
	}
}

func identities(kind string, n int) []cluster.Identity {
	ids := make([]cluster.Identity, n)
	for i := range ids {
		ids[i] = cluster.Identity{Kind: kind, Identity: fmt.Sprint(i)}
	}
	return ids
}

// lookupGrains counts activations, and can make them fail or start slowly.
type lookupGrains struct {
	started, handled atomic.Int64
	broken           atomic.Bool
	pause            map[string]time.Duration // delay in the Started handler, by identity
}

func (g *lookupGrains) receive(ctx actor.Context) {
	switch ctx.Message().(type) {
	case *actor.Started:
		g.started.Add(1)
		id, _ := cluster.IdentityOf(ctx)
		if d := g.pause[id.Identity]; d > 0 {
			select {
			case <-time.After(d):
			case <-ctx.Done():
			}
		}
		if g.broken.Load() {
			panic("broken") //nolint:forbidigo // simulates a failing handler
		}
	case string:
		g.handled.Add(1)
		ctx.Respond(ctx.Self().Address)
	}
}

func (g *lookupGrains) cluster(t *testing.T, lookup subject, n int) []*rig.Node {
	t.Helper()
	kind := cluster.NewKind("user", actor.PropsFromFunc(g.receive))
	c := lookup.start(t, rig.Setup{Members: n, Lookup: lookup.IdentityLookup, Kinds: []cluster.Kind{kind}})
	t.Cleanup(c.Close)
	return c.All()
}
