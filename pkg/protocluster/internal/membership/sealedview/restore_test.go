package sealedview_test

import (
	"errors"
	"strings"
	"testing"
	"time"
)

func TestRestore_MembersWriteTheirViewBack(t *testing.T) {
	rows := []struct {
		name string
		lose func(s *stage, older *stage)
	}{
		{"the record is deleted", func(s, _ *stage) { s.put(nil) }},
		{"the record is garbage", func(s, _ *stage) { s.put(nil); s.garbled = errors.New("garbage") }},
		{"a backup is restored", func(s, older *stage) { s.put(older.view) }},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			s := newStage(t)
			s.enter("a", "b", "c")
			older := *s
			s.enter("d")
			s.activate("a")
			lost := s.view
			row.lose(s, &older)
			s.tell()
			if !s.onOneView("a", "b", "c", "d") || s.members() != "a, b, c, d" || s.view.Before != lost.Stamp {
				t.Errorf("stored view = %+v, want a successor of %+v", s.view, lost.Stamp)
			}
			if !s.player("a").holds || !s.serves("a") {
				t.Errorf("a holds the identity = %t, serves = %t, want both", s.player("a").holds, s.serves("a"))
			}
		})
	}
}

// A member overwrites another cluster's record only once, but a write that has failed doesn't count.
func TestRestore_RetriesAFailedWriteOverAnotherCluster(t *testing.T) {
	other := newStage(t)
	other.enter("x")
	s := newStage(t)
	s.enter("a")
	s.advance(5 * time.Second)

	s.failedWrites = 1
	s.put(other.view)
	s.tell()
	s.advance(time.Second)
	if s.wantMembers("a"); s.player("a").evicted {
		t.Error("a has given way to the other cluster")
	}
}

// A member without a lease cannot know whether the others have moved on, so it must not
// restore its view.
func TestRestore_RequiresLease(t *testing.T) {
	s := newStage(t)
	s.enter("a", "b", "c")
	s.crash("b", "c")
	s.advance(2 * time.Second)
	s.put(nil)
	s.tell()
	s.advance(time.Second)
	if s.view != nil {
		t.Errorf("a wrote %+v without a lease", s.view)
	}
	if warnings := s.warnings(); len(warnings) == 0 || !strings.Contains(warnings[len(warnings)-1], "cannot serve") {
		t.Errorf("warnings = %q, want the last to say that a cannot serve", warnings)
	}
}

// The store loses a view that only one member saw. That member cannot install the others'
// fork, whose epoch may be lower, but it must notice that they have moved on.
func TestRestore_MemberInLostViewIsEvicted(t *testing.T) {
	s := newStage(t)
	s.ahead = map[string]time.Duration{"c": time.Hour}
	s.enter("c", "a", "b")
	s.cut([]string{"d"}, "a", "b")
	before := s.view
	s.applied = func(string) {
		s.applied = nil
		s.cut([]string{"c"}, "a", "b")
		s.put(before)
	}
	s.announce("d")
	s.until("c has admitted d", func() bool { return s.player("c").View().Has("d") })
	s.crash("d")
	s.until("a and b have removed c", func() bool { return s.members() == "a, b" })
	if s.view.Epoch >= s.player("c").View().Epoch {
		t.Fatalf("the fork's epoch %d is not below c's epoch %d", s.view.Epoch, s.player("c").View().Epoch)
	}
	s.heal([]string{"c"}, "a", "b")
	took := s.until("c is evicted", func() bool { return s.player("c").evicted })
	if limit := 3 * s.params.Settle; took > limit {
		t.Errorf("took %v, want at most %v", took, limit)
	}
}
