package sealedview_test

import (
	"slices"
	"testing"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/sealedview"
)

func shortStore(p *sealedview.Params) { p.Store = 2 * time.Second }

func TestOverride_RecoversWithoutMajority(t *testing.T) {
	s := newStage(t, shortStore)
	s.enter("a", "b", "c")
	s.crash("a", "b")
	took := s.until("c serves alone", func() bool { return s.members() == "c" && s.serves("c") })
	if took < s.params.Store {
		t.Errorf("override after %v, when other members' view confirmations could still be valid", took)
	}
	if !s.view.Forced {
		t.Errorf("view is not forced: %+v", s.view)
	}
}

func TestOverride_CanceledByMajority(t *testing.T) {
	s := newStage(t, shortStore)
	s.enter("a", "b", "c")
	s.cut([]string{"c"}, "a", "b")
	s.cut([]string{"a", "b"}, "store")
	s.until("c declares an override", func() bool { return s.view.Override != "" })
	s.advance(time.Second)
	s.heal([]string{"a", "b"}, "store")
	s.until("the override is canceled", func() bool { return s.view.Override == "" })
	s.until("c is removed", func() bool { return s.members() == "a, b" })
	if s.view.Forced || !s.onOneView("a", "b") {
		t.Errorf("Forced = %t, a and b serve = %t, want false, true", s.view.Forced, s.onOneView("a", "b"))
	}
}

// A pending intent prevents view confirmations, so members that cannot reach the store
// stop before the override.
func TestOverride_OverriddenMembersStopFirst(t *testing.T) {
	s := newStage(t, shortStore)
	s.enter("a", "b", "c")
	s.cut([]string{"c"}, "a", "b")
	s.cut([]string{"a", "b"}, "store")
	s.until("c serves alone", func() bool { return s.members() == "c" })
	if s.serves("a") || s.serves("b") {
		t.Errorf("after the override, a serves = %t, b serves = %t, want neither", s.serves("a"), s.serves("b"))
	}
}

// If the record is deleted, the intent must be declared again and the wait restarts.
func TestOverride_RestartsAfterRecordIsDeleted(t *testing.T) {
	s := newStage(t, shortStore)
	s.enter("a", "b", "c")
	s.crash("b", "c")
	s.until("a declares an override", func() bool { return s.view.Override != "" })
	deleted := s.now
	s.put(nil)
	s.until("a serves alone", func() bool { return s.members() == "a" && s.serves("a") })
	if waited := s.now - deleted; waited < s.params.Store {
		t.Errorf("override only %v after the first intent was deleted", waited)
	}
}

// The store holds two forks in turn, and the monitors install the one that is then lost.
// A member on the other fork hears from all of them, but they cannot follow it, so it
// must not cancel their override.
func TestOverride_NotCanceledFromAnotherFork(t *testing.T) {
	s := newStage(t)
	monitors := []string{"a", "b", "c", "d", "e"}
	s.enter(append(slices.Clone(monitors), "f")...)
	before := s.view
	made := func(seal string, later uint64) *sealedview.View {
		v := *before
		v.Before, v.Previous = before.Stamp, before.Voters()
		v.Epoch, v.Seal, v.Nonce, v.Revision = before.Epoch+later, seal, seal, before.Revision+later
		return &v
	}
	kept, lost := made("kept", 2), made("lost", 1)
	s.cut([]string{"f"}, monitors...)
	s.cut([]string{"f"}, "store")
	s.put(lost)
	s.tell()
	s.until("the monitors install one fork", func() bool { return s.onOneView(monitors...) })
	s.cut(monitors, "store")
	for _, id := range monitors {
		s.cut([]string{id}, monitors...)
	}
	s.advance(2 * s.params.Lease)
	s.heal([]string{"f"}, "store")
	s.put(kept)
	s.tell()
	s.until("f installs the other fork", func() bool { return s.player("f").View().Stamp == kept.Stamp })
	s.advance(s.params.Outlast(s.params.Store))
	for _, id := range monitors {
		s.heal([]string{id}, append(monitors, "store", "f")...)
	}
	took := s.until("all nodes serve in the same view", func() bool { return s.onOneView(append(monitors, "f")...) })
	if limit := s.params.Stale() + 20*s.params.Lease; took > limit {
		t.Errorf("took %v, want at most %v", took, limit)
	}
}
