package sealedview_test

import (
	"testing"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/sealedview"
)

// forked rolls the store back to produce two successors of one view. It reports whether
// q, which is only in the first fork, and y, which replaces q in the second, could both
// serve the identity.
//
// Member p is ready to remove both z and q, while member a still hears from q and removes
// only z. Right after that, the store is rolled back, and p uses the rest of its lease to
// remove both.
func forked(t testing.TB, adjust func(*sealedview.Params)) bool {
	t.Helper()
	s := newStage(t, adjust, func(p *sealedview.Params) { p.Suspect = 600 * time.Millisecond })
	s.owner = s.first("z", "q", "y")
	s.enter("p", "a", "q", "y", "g", "z")
	s.activate("z")
	before := s.view

	s.crash("z")
	s.cut([]string{"q"}, "p", "y", "g")
	s.advance(900 * time.Millisecond) // accusations are complete, but no removal is due yet
	s.cut([]string{"p"}, "store")
	s.applied = func(string) {
		s.applied = nil
		s.cut([]string{"p"}, "a", "y", "g")
		s.heal([]string{"q"}, "y", "g")
	}
	s.until("a has removed z", func() bool { return s.members() == "p, a, q, y, g" && s.may("q") })
	s.activate("q")

	s.cut([]string{"q"}, "a", "y", "g", "store")
	s.put(before)
	s.heal([]string{"p"}, "store")
	s.applied = func(author string) {
		s.applied = nil
		s.heal([]string{"p"}, "a", "y", "g")
		if author != "p" || s.members() != "p, a, y, g" {
			t.Errorf("%s wrote a view of %s, want p to remove q and z", author, s.members())
		}
	}
	s.until("p has removed q and z", func() bool { return s.applied == nil })
	for range 1000 {
		if s.serves("q") && s.may("y") {
			return true
		}
		s.advance(step)
	}
	s.heal([]string{"q"}, "p", "a", "y", "g", "store")
	s.until("the others serve in the same view", func() bool { return s.onOneView("p", "a", "y", "g") })
	s.advance(time.Second)
	if s.serves("q") && s.player("q").holds && s.may("y") {
		t.Errorf("both q and y serve the identity; members: %s", s.members())
	}
	return false
}

func TestFork_OnlyOneOfTwoViewsIsSealed(t *testing.T) {
	if forked(t, func(*sealedview.Params) {}) {
		t.Errorf("two members can serve the identity")
	}
	if !forked(t, sealedview.Protections()["no forks"]) {
		t.Errorf("no violation with the fork rule disabled, so the test is ineffective")
	}
}

// unsealed hides a successful write from its author, and reports whether the author and a
// member of a later view could both serve the identity.
func unsealed(t testing.TB, adjust func(*sealedview.Params)) bool {
	t.Helper()
	s := newStage(t, adjust)
	s.enter("a")
	s.activate("a")
	s.applied = func(string) {
		s.applied = nil
		s.cut([]string{"a"}, "b", "c", "store")
	}
	s.announce("b")
	s.until("a has admitted b", func() bool { return s.members() == "a, b" })
	s.announce("c")
	for range 2000 {
		if s.serves("a") && (s.may("b") || s.may("c")) {
			return true
		}
		s.advance(step)
	}
	return false
}

func TestSeal_NoLeaseInUnsealedView(t *testing.T) {
	if unsealed(t, func(*sealedview.Params) {}) {
		t.Errorf("two members can serve the identity")
	}
	if !unsealed(t, sealedview.Protections()["sealing"]) {
		t.Errorf("no violation with sealing disabled, so the test is ineffective")
	}
}

// unsettled creates a new cluster in a store that has lost its record, and reports
// whether both clusters could serve the identity.
func unsettled(t testing.TB, adjust func(*sealedview.Params)) bool {
	t.Helper()
	s := newStage(t, adjust)
	s.enter("a", "b", "c")
	s.activate("a")
	s.put(nil)
	s.announce("d")
	s.wantMembers("d")
	s.advance(s.params.Settle / 2)
	if s.may("d") {
		return s.serves("a")
	}
	s.tell()
	s.wantMembers("a, b, c")
	if !s.onOneView("a", "b", "c") || !s.player("a").holds {
		t.Errorf("original cluster did not recover: a serves = %t, holds = %t", s.serves("a"), s.player("a").holds)
	}
	return false
}

func TestSettle_AllowsTimeToRestoreView(t *testing.T) {
	if unsettled(t, func(*sealedview.Params) {}) {
		t.Errorf("two members can serve the identity")
	}
	if !unsettled(t, sealedview.Protections()["settling"]) {
		t.Errorf("no violation with settling disabled, so the test is ineffective")
	}
}
