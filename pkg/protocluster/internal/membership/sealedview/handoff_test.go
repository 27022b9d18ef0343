package sealedview

import (
	"slices"
	"testing"
)

// viewFor returns a successor of before with epoch e and the named members.
func viewFor(e uint64, before Stamp, members ...string) *View {
	v := &View{Cluster: "c", Stamp: Stamp{e, "s" + string(rune('0'+e))}, Mode: Council, Before: before}
	v.Nonce = v.Seal
	for _, id := range members {
		v.Members = append(v.Members, Member{ID: id, Address: id, State: Active})
	}
	return v
}

// owners returns a placement function that looks up the owner by epoch.
func owners(byEpoch map[uint64]string) func(*View) string {
	return func(v *View) string { return byEpoch[v.Epoch] }
}

func openGate(t testing.TB, self string, views ...*View) *HandoffTracker {
	t.Helper()
	p := Defaults()
	g := newHandoffTracker(self, &p)
	for _, v := range views {
		g.install(v)
	}
	return g
}

func checkOwing(t testing.TB, g *HandoffTracker, owner func(*View) string, want []string, wantMine bool) {
	t.Helper()
	members, mine := g.PendingReleases(owner)
	if !slices.Equal(members, want) || mine != wantMine {
		t.Errorf("Owing = %v, %t, want %v, %t", members, mine, want, wantMine)
	}
	if open := g.Open(owner); open != (wantMine && len(want) == 0) {
		t.Errorf("Open = %t, inconsistent with Owing = %v, %t", open, members, mine)
	}
}

func TestHandoffTracker_WaitsForAllEarlierOwners(t *testing.T) {
	one := viewFor(1, Stamp{}, "a", "b", "c")
	two := viewFor(2, one.Stamp, "a", "b", "c")
	three := viewFor(3, two.Stamp, "a", "b", "c")
	owner := owners(map[uint64]string{1: "a", 2: "b", 3: "c"})

	g := openGate(t, "c", one, two, three)
	checkOwing(t, g, owner, []string{"a", "b"}, true)
	g.Barrier("b", two.Stamp, false)
	checkOwing(t, g, owner, []string{"a", "b"}, true)
	g.Barrier("b", three.Stamp, false)
	checkOwing(t, g, owner, []string{"a"}, true)
	g.Barrier("a", three.Stamp, false)
	checkOwing(t, g, owner, nil, true)
	checkOwing(t, g, owners(map[uint64]string{3: "a"}), nil, false)
}

func TestHandoffTracker_NamesAnEarlierOwnerOnce(t *testing.T) {
	one := viewFor(1, Stamp{}, "a", "b")
	two := viewFor(2, one.Stamp, "a", "b")
	three := viewFor(3, two.Stamp, "a", "b")
	g := openGate(t, "b", one, two, three)
	checkOwing(t, g, owners(map[uint64]string{1: "a", 2: "a", 3: "b"}), []string{"a"}, true)
}

func TestHandoffTracker_IgnoresRemovedOwners(t *testing.T) {
	one := viewFor(1, Stamp{}, "a", "b")
	two := viewFor(2, one.Stamp, "b")
	g := openGate(t, "b", one, two)
	checkOwing(t, g, owners(map[uint64]string{1: "a", 2: "b"}), nil, true)
}

// A new member has no history of earlier views.
func TestHandoffTracker_WithoutHistoryWaitsForAllMembers(t *testing.T) {
	v := viewFor(7, Stamp{6, "s6"}, "a", "b", "c")
	owner := owners(map[uint64]string{7: "c"})
	g := openGate(t, "c", v)
	checkOwing(t, g, owner, []string{"a", "b"}, true)
	g.Barrier("a", v.Stamp, true)
	checkOwing(t, g, owner, []string{"b"}, true)
	g.Barrier("b", v.Stamp, false)
	checkOwing(t, g, owner, nil, true)
}

// Relayed barriers are equivalent to direct ones for the same view, except for the
// member's own barrier.
func TestHandoffTracker_AcceptsRelayedBarriers(t *testing.T) {
	one := viewFor(6, Stamp{5, "s5"}, "a", "b", "c")
	two := viewFor(7, one.Stamp, "a", "b", "c")
	monitors, g := openGate(t, "a", two), openGate(t, "c", two)
	owner := owners(map[uint64]string{7: "c"})
	monitors.Barrier("a", two.Stamp, true)
	monitors.Barrier("b", one.Stamp, true)
	monitors.Barrier("c", two.Stamp, true)
	if g.recordBitmap(monitors.barrierBitmap()) || monitors.allReleased() {
		t.Error("barriers are complete without b's")
	}
	checkOwing(t, g, owner, []string{"b"}, true)
	if g.releasedToAll("c", two) {
		t.Error("c accepted a relayed barrier for itself")
	}
	monitors.Barrier("b", two.Stamp, true)
	if !monitors.allReleased() || !g.recordBitmap(monitors.barrierBitmap()) {
		t.Error("barriers are incomplete although every member sent one")
	}
	checkOwing(t, g, owner, nil, true)
}

// Extra bits and missing bytes in a bitmap do not count as barriers.
func TestHandoffTracker_IgnoresInvalidBitmap(t *testing.T) {
	v := viewFor(7, Stamp{6, "s6"}, "a", "b", "c")
	for _, of := range []string{"", "\xf8", "\x00\xff"} {
		g := openGate(t, "c", v)
		if g.recordBitmap(of) {
			t.Errorf("relayed(%q) = true, want false", of)
		}
		checkOwing(t, g, owners(map[uint64]string{7: "c"}), []string{"a", "b"}, true)
	}
}
