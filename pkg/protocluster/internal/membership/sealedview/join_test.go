package sealedview_test

import (
	"slices"
	"testing"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/sealedview"
)

func TestJoin_OneAfterAnother(t *testing.T) {
	s := newStage(t)
	s.enter("a", "b", "c", "d")
	s.wantMembers("a, b, c, d")
	if !s.onOneView("a", "b", "c", "d") || len(s.warnings()) > 0 {
		t.Errorf("members do not share a view, or there were warnings: %q", s.warnings())
	}
}

func TestJoin_BatchesJoiners(t *testing.T) {
	s := newStage(t)
	s.enter("a", "b", "c")
	before := s.view
	for _, id := range []string{"d", "e", "f"} {
		s.announce(id)
	}
	took := s.until("all have joined", func() bool { return s.onOneView("a", "b", "c", "d", "e", "f") })
	if s.view.Before != before.Stamp {
		t.Errorf("needed several view changes: %+v succeeds %+v", s.view, s.view.Before)
	}
	if limit := 2 * s.params.Renew; took > limit {
		t.Errorf("took %v, want at most %v", took, limit)
	}
}

// The identity belongs to a before b joins, and to b afterward.
func TestJoin_WaitsForRelease(t *testing.T) {
	s := newStage(t)
	s.owner = s.first("b", "a")
	s.enter("a")
	s.activate("a")
	s.player("a").neverReleases = true
	s.enter("b")
	s.advance(10 * time.Second)
	if owing, mine := s.player("b").PendingReleases(s.now, s.owner); !mine || len(owing) != 1 || owing[0] != "a" || s.may("b") {
		t.Errorf("while a holds the identity, b has mine = %t, owing = %v, MayActivate = %t", mine, owing, s.may("b"))
	}
	a := s.player("a")
	a.neverReleases = false
	s.host(a, s.view)
	s.until("b may activate the identity", func() bool { return s.may("b") })
}

// A node with one-way connectivity is not admitted.
func TestJoin_RequiresTwoWayConnectivity(t *testing.T) {
	for _, link := range [][2]string{{"a", "d"}, {"d", "a"}} {
		s := newStage(t)
		s.enter("a", "b", "c")
		for _, id := range []string{"a", "b", "c"} {
			from, to := id, "d"
			if link[0] == "d" {
				from, to = to, from
			}
			s.cuts[[2]string{from, to}] = true
		}
		s.announce("d")
		s.tell()
		s.advance(5 * time.Second)
		s.wantMembers("a, b, c")
		clear(s.cuts)
		s.until("d has joined", func() bool { return s.onOneView("a", "b", "c", "d") })
	}
}

func TestJoin_AfterAllMembersCrash(t *testing.T) {
	s := newStage(t, shortStore)
	s.enter("a", "b", "c")
	gone := s.view
	s.crash("a", "b", "c")
	s.announce("d")
	took := s.until("d serves alone", func() bool { return s.members() == "d" && s.serves("d") })
	if took < s.params.Store || s.view.Before != gone.Stamp {
		t.Errorf("after %v, d's view succeeds %+v; want %+v after at least %v", took, s.view.Before, gone.Stamp, s.params.Store)
	}
}

// A rejoining node reports its previous incarnation, whose vote may be needed to seal the
// view that removed it.
func TestJoin_PreviousIncarnationSealsView(t *testing.T) {
	s := newStage(t)
	s.enter("a", "b", "c")
	s.cut([]string{"c"}, "a", "b")
	s.applied = func(author string) {
		s.applied = nil
		s.crash(author)
	}
	s.until("a has removed c and crashed", func() bool { return s.members() == "a, b" })
	// c's final messages are lost, so only b is known to have left the previous view.
	s.event(s.player("c"), sealedview.Tick{})
	s.until("c is evicted", func() bool { return s.player("c").evicted })
	s.advance(time.Second)
	if s.serves("b") {
		t.Fatalf("b serves in a view that only one of three voters has installed")
	}
	past := s.player("c").Past()
	s.was = past
	s.announce("c2")
	s.until("b and c2 serve", func() bool { return s.onOneView("b", "c2") })
	if past.ID != "c" || s.view.Forced || s.now > s.params.Store {
		t.Errorf("Forced = %t at %v with past %+v; want recovery without an override", s.view.Forced, s.now, past)
	}
}

// A removed voter that has helped to seal one view must not help a fork of that view through its next incarnation.
func TestJoin_PreviousIncarnationSealsNoFork(t *testing.T) {
	s := newStage(t)
	s.enter("a", "b", "c")
	s.cut([]string{"c"}, "a", "b", "store")
	s.applied = func(author string) {
		s.applied = nil
		s.crash(author)
	}
	s.until("a has removed c and crashed", func() bool { return s.members() == "a, b" })
	fork := *s.view
	fork.Seal, fork.Nonce = "fork", "fork"
	s.event(s.player("c"), sealedview.Received{From: &s.player("a").self, Message: sealedview.ViewUpdate{View: &fork}})

	if s.was = s.player("c").Past(); s.was.ID != "c" {
		t.Fatal("the fork has not evicted c")
	}
	s.announce("c2")
	s.advance(2 * time.Second)
	if s.serves("b") {
		t.Error("b serves in a view that c has sealed as well as its fork")
	}
}

// A node that disagrees about a kind's consistency is not admitted and causes no view
// change.
func TestJoin_RejectsMixedConsistency(t *testing.T) {
	s := newStage(t)
	strict := sealedview.Member{State: sealedview.Active, Kinds: []string{"user", "cart"}, Strict: []string{"user"}}
	s.kinds = map[string]sealedview.Member{
		"a": strict, "b": strict, "c": {Kinds: []string{"cart"}},
		"d": {Kinds: []string{"user"}}, "e": {Kinds: []string{"other"}, Strict: []string{"other"}}, "f": {Kinds: []string{"other"}},
	}
	s.enter("a", "b", "c")
	for _, id := range []string{"d", "e", "f"} {
		s.announce(id)
	}
	s.until("e has joined", func() bool { return s.onOneView("a", "b", "c", "e") })
	before := s.view
	s.advance(10 * time.Second)
	if s.wantMembers("a, b, c, e"); s.view != before {
		t.Errorf("unexpected view change: %+v", s.view)
	}
}

// Non-monitors need not reach each other, because any monitor can relay their barriers.
func TestJoin_MonitorsRelayBarriers(t *testing.T) {
	for _, silent := range [][]string{nil, {"a"}, {"a", "b"}, {"b", "c"}} {
		s := newStage(t)
		s.owner = s.first("h", "f")
		s.enter("a", "b", "c", "d", "e", "f", "g")
		s.activate("f")
		s.cut([]string{"f", "g", "h"}, "f", "g", "h")
		for _, id := range silent { // they can still reach f and g
			s.cuts[[2]string{id, "h"}] = true
		}
		s.enter("h")
		if !s.may("h") {
			owing, _ := s.player("h").PendingReleases(s.now, s.owner)
			t.Errorf("with %v silent, h cannot activate the identity; waiting for %v", silent, owing)
		}
	}
}

// While one barrier is missing, the monitors relay the others.
func TestJoin_MonitorsRelayPartialBarriers(t *testing.T) {
	s := newStage(t)
	s.owner = s.first("h", "g")
	s.enter("a", "b", "c", "d", "e", "f", "g")
	s.activate("g")
	s.player("g").neverReleases = true
	s.cut([]string{"h"}, "f", "g")
	s.enter("h")
	if owing, mine := s.player("h").PendingReleases(s.now, s.owner); !mine || !slices.Equal(owing, []string{"g"}) {
		t.Errorf("h has mine = %t, owing = %v, want true, [g]", mine, owing)
	}
}
