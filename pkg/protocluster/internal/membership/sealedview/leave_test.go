package sealedview_test

import (
	"testing"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/sealedview"
)

func TestLeave_HandsOffBeforeRemoval(t *testing.T) {
	s := newStage(t)
	s.enter("a", "b", "c")
	s.activate("a")
	s.player("a").neverReleases = true
	s.event(s.player("a"), sealedview.Leave{})
	s.until("a is leaving", func() bool { return s.members() == "a leaving, b, c" })
	s.advance(time.Second)
	if s.may("b") {
		t.Errorf("b may activate the identity although a still holds it")
	}
	s.player("a").neverReleases = false
	s.host(s.player("a"), s.view)
	s.until("a has left", func() bool { return s.members() == "b, c" && s.player("a").evicted })
	s.until("b may activate the identity", func() bool { return s.may("b") })
}

func TestLeave_LastMemberWritesEmptyView(t *testing.T) {
	s := newStage(t)
	s.enter("a")
	s.event(s.player("a"), sealedview.Leave{})
	took := s.until("a has left", func() bool { return s.player("a").evicted })
	s.wantMembers("")
	if took > s.params.Lease {
		t.Errorf("the only member took %v to leave", took)
	}
	s.enter("b")
	s.wantMembers("b")
	if s.view.Before.Epoch == 0 {
		t.Errorf("b created a new cluster: %+v", s.view)
	}
}

// The last remaining member serves immediately, because no other cluster can have started
// while its previous lease was still valid.
func TestLeave_AllButOne(t *testing.T) {
	for _, last := range []string{"a", "b", "c"} {
		s := newStage(t)
		s.enter("a", "b", "c")
		for _, id := range []string{"a", "b", "c"} {
			if id != last {
				s.event(s.player(id), sealedview.Leave{})
			}
		}
		s.until("one member remains", func() bool { return s.members() == last })
		if took := s.until("the remaining member serves", func() bool { return s.onOneView(last) }); took > s.params.Renew {
			t.Errorf("remaining member %s took %v to serve", last, took)
		}
	}
}

// The intermediate view may be replaced before the remaining member gets a lease in it.
func TestLeave_OneRightAfterAnother(t *testing.T) {
	s := newStage(t)
	s.enter("a", "b", "c")
	s.advance(10 * time.Second)
	toA := false
	s.sent = func(_ string, e sealedview.Send) { toA = e.To.ID == "a" }
	s.altered = func(m sealedview.Message) sealedview.Message {
		if g, ok := m.(sealedview.Grant); ok && toA {
			return sealedview.Grant{View: g.View} // simulate grants that arrive too late
		}
		return m
	}
	s.event(s.player("b"), sealedview.Leave{})
	s.event(s.player("c"), sealedview.Leave{})
	s.until("only a remains", func() bool { return s.members() == "a" })
	if took := s.until("the remaining member serves", func() bool { return s.onOneView("a") }); took > s.params.Renew {
		t.Errorf("remaining member took %v to serve", took)
	}
}

// A drained member that cannot leave because the others are dead does not make the
// cluster look alive to a joiner.
func TestLeave_DoesNotBlockJoiner(t *testing.T) {
	s := newStage(t, func(p *sealedview.Params) { p.Store = 2 * time.Second })
	s.enter("a", "b", "c")
	s.applied = func(string) { s.crash("a", "c") }
	s.event(s.player("b"), sealedview.Leave{})
	s.until("b is leaving", func() bool { return s.members() == "a, b leaving, c" })
	s.applied = nil
	s.enter("d")
	s.wantMembers("d")
	s.until("b learns that it has left", func() bool { return s.player("b").evicted })
}

// All surviving members are leaving, and any departure would produce a view without a
// live quorum. Although they have drained, they must remove the dead members first.
func TestLeave_RemovesDeadMembersFirst(t *testing.T) {
	s := newStage(t)
	s.enter("a", "b", "c", "d", "e", "f")
	s.applied = func(string) {
		if s.members() == "a leaving, b leaving, c leaving, d, e, f" {
			s.crash("d", "e", "f")
			s.cut([]string{"store"}, "a", "b", "c") // until the crashes are detected
		}
	}
	for _, id := range []string{"a", "b", "c"} {
		s.player(id).neverReleases = true // no member drains until all are marked as leaving
		s.player(id).holds = true
		s.event(s.player(id), sealedview.Leave{})
	}
	s.until("all are marked as leaving", func() bool { return s.player("d").down })
	s.advance(s.params.Suspect)
	for _, id := range []string{"a", "b", "c"} {
		s.player(id).neverReleases = false
		s.host(s.player(id), s.player(id).View())
	}
	s.heal([]string{"store"}, "a", "b", "c")
	took := s.until("all have left", func() bool { return s.members() == "" && s.player("c").evicted })
	if limit := 5 * time.Second; took > limit {
		t.Errorf("took %v, want at most %v", took, limit)
	}
}
