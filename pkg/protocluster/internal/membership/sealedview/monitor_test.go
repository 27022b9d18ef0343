package sealedview_test

import (
	"testing"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/sealedview"
)

// Failover takes the expected time: failure detection, exclusion, grant expiry and one
// write.
func TestMonitor_RemovesCrashedMember(t *testing.T) {
	s := newStage(t)
	s.enter("a", "b", "c")
	s.activate("a")
	s.crash("a")
	took := s.until("b may activate the identity", func() bool { return s.may("b") })
	s.wantMembers("b, c")
	if limit := 1250 * time.Millisecond; took > limit {
		t.Errorf("took %v, want at most %v", took, limit)
	}
	if least := s.params.Lease - s.params.Renew; took < least {
		t.Errorf("took only %v, although a's lease could have lasted %v", took, least)
	}
}

// Members that crash at nearly the same time are removed in one view change, because a
// second change would have to wait for another lease.
func TestMonitor_BatchesRemovals(t *testing.T) {
	s := newStage(t)
	s.enter("a", "b", "c", "d", "e")
	before := s.view
	s.crash("b")
	s.advance(350 * time.Millisecond)
	s.crash("d")
	s.until("both are removed", func() bool { return s.members() == "a, c, e" })
	if s.view.Before != before.Stamp {
		t.Errorf("needed several view changes: %+v succeeds %+v", s.view, s.view.Before)
	}
}

func TestMonitor_RequiresTwoAccusers(t *testing.T) {
	s := newStage(t)
	s.enter("a", "b", "c")
	before := s.view.Stamp
	s.cut([]string{"a"}, "c")
	s.advance(30 * time.Second)
	if s.view.Stamp != before || !s.onOneView("a", "b", "c") {
		t.Errorf("a and c partitioned: members = %s, all serve = %t, want no change", s.members(), s.onOneView("a", "b", "c"))
	}
}

// A node that was itself paused does not accuse other members.
func TestMonitor_PausedNodeAccusesNoOne(t *testing.T) {
	s := newStage(t)
	s.enter("a", "b", "c")
	late := s.player("a")
	late.down = true
	s.advance(930 * time.Millisecond) // longer than Suspect
	if !late.Leased(s.now) {
		t.Fatal("a's lease has expired, so the test is ineffective")
	}
	for _, e := range []sealedview.Event{
		sealedview.Tick{},
		// the first queued message
		sealedview.Received{From: &s.player("b").self, Message: sealedview.Renew{View: s.view.Stamp}},
		sealedview.Tick{},
	} {
		for _, effect := range late.Step(s.now, e) {
			if send, ok := effect.(sealedview.Send); ok {
				if x, ok := send.Message.(sealedview.Exclude); ok {
					t.Errorf("a accused %s right after its own pause", x.Target)
				}
			}
		}
		s.now += step
	}
}

// A partitioned member stops serving before another member takes over.
func TestMonitor_PartitionedMemberStopsFirst(t *testing.T) {
	s := newStage(t)
	s.enter("a", "b", "c")
	s.activate("a")
	s.cut([]string{"a"}, "b", "c", "store")
	stopped := time.Duration(0)
	s.until("b may activate the identity", func() bool {
		if !s.serves("a") && stopped == 0 {
			stopped = s.now
		}
		return s.may("b")
	})
	if s.serves("a") || stopped == 0 {
		t.Errorf("a serves = %t when b takes over, want it to have stopped earlier", s.serves("a"))
	}
	s.heal([]string{"a"}, "b", "c", "store")
	s.until("a learns of its removal", func() bool { return s.player("a").evicted && !s.player("a").holds })
}

// An absence shorter than the removal time has no effect.
func TestMonitor_ToleratesShortAbsence(t *testing.T) {
	s := newStage(t)
	s.enter("a", "b", "c")
	s.activate("a")
	before := s.view
	s.cut([]string{"a"}, "b", "c")
	s.advance(500 * time.Millisecond)
	s.heal([]string{"a"}, "b", "c")
	s.until("a serves", func() bool { return s.serves("a") })
	if s.view != before || !s.player("a").holds {
		t.Errorf("members = %s, a holds the identity = %t; want no change", s.members(), s.player("a").holds)
	}
}

// During a store outage no member can be removed, so none is excluded either. A member
// that returns after any absence resumes with its activations.
func TestMonitor_NoExclusionDuringStoreOutage(t *testing.T) {
	for _, away := range []time.Duration{950 * time.Millisecond, 2 * time.Second, 5 * time.Second, 20 * time.Second} {
		s := newStage(t)
		s.enter("a", "b", "c", "d", "e")
		s.activate("a")
		before := s.view
		all := []string{"a", "b", "c", "d", "e"}
		s.cut(all, "store")
		s.advance(time.Second)
		s.cut([]string{"a"}, "b", "c", "d", "e")
		s.advance(away)
		s.heal([]string{"a"}, "b", "c", "d", "e")
		back := s.until("a serves again", func() bool { return s.serves("a") })
		if limit := s.params.Renew + step; back > limit {
			t.Errorf("after an absence of %v, a took %v to serve, want at most %v", away, back, limit)
		}
		s.advance(3 * time.Second)
		s.heal(all, "store")
		s.advance(5 * time.Second)
		if s.view != before || !s.onOneView(all...) || !s.player("a").holds {
			t.Errorf("after an absence of %v: members = %s, a holds the identity = %t; want no change", away, s.members(), s.player("a").holds)
		}
	}
}

// A member that crashes during a store outage is removed when the store recovers.
func TestMonitor_RemovesAfterStoreOutage(t *testing.T) {
	s := newStage(t)
	s.enter("a", "b", "c")
	s.cut([]string{"a", "b", "c"}, "store")
	s.crash("a")
	s.advance(10 * time.Second)
	s.wantMembers("a, b, c")
	s.heal([]string{"b", "c"}, "store")
	if took := s.until("a is removed", func() bool { return s.members() == "b, c" }); took > time.Second {
		t.Errorf("removal took %v after the store recovered, want at most 1s", took)
	}
}

// One member confirms the view for all: the oldest that can reach the store.
func TestStore_OneReadsForAll(t *testing.T) {
	s := newStage(t)
	all := []string{"a", "b", "c", "d", "e", "f", "g"}
	s.enter(all...)
	s.advance(s.params.Store) // let the reads caused by joining finish
	for _, row := range []struct{ cut, reader string }{{"", "a"}, {"a", "b"}, {"b", "c"}} {
		if row.cut != "" {
			s.cut([]string{row.cut}, "store")
			s.advance(s.params.Store / 5)
		}
		s.reads = make(map[string]int)
		s.advance(10 * s.params.Store)
		// The interval between reads is a fifteenth of Store, plus up to one renewal
		// interval.
		if got := s.reads[row.reader]; got < 100 || got > 150 {
			t.Errorf("with %q cut off, %s read %d times, want 100 to 150", row.cut, row.reader, got)
		}
		for _, id := range all {
			if id > row.reader && s.reads[id] > 0 {
				t.Errorf("with %q cut off, %s read %d times, want only %s to read", row.cut, id, s.reads[id], row.reader)
			}
		}
		if !s.onOneView(all...) {
			t.Errorf("with %q cut off, not all members serve", row.cut)
		}
	}
}

// In a cluster of two, the store is the third voter.
func TestMonitor_TwoMemberFailover(t *testing.T) {
	s := newStage(t)
	s.enter("a", "b")
	s.activate("a")
	s.crash("a")
	took := s.until("b may activate the identity", func() bool { return s.may("b") })
	if s.wantMembers("b"); took > 3*time.Second {
		t.Errorf("took %v, want at most 3s", took)
	}
}

func TestLease_ToleratesStoreOutage(t *testing.T) {
	s := newStage(t)
	s.enter("a", "b", "c")
	all := []string{"a", "b", "c"}
	s.cut(all, "store")
	s.advance(s.params.Store - 6*time.Second) // the last confirmation may already be 6s old
	for _, id := range all {
		if !s.serves(id) {
			t.Errorf("%s stopped serving %v into the outage", id, s.params.Store-6*time.Second)
		}
	}
	s.heal([]string{"b"}, "store") // one member can confirm the view for all
	s.advance(10 * s.params.Store)
	for _, id := range all {
		if !s.serves(id) {
			t.Errorf("%s stopped serving although b can reach the store", id)
		}
	}
	s.cut([]string{"b"}, "store")
	s.advance(s.params.Store)
	for _, id := range all {
		if s.serves(id) {
			t.Errorf("%s still serves %v into the outage", id, s.params.Store)
		}
	}
	s.heal(all, "store")
	s.until("all serve again", func() bool { return s.onOneView(all...) })
	s.wantMembers("a, b, c")
}
