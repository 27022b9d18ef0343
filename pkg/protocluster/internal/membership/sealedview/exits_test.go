package sealedview_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/sealedview"
)

// killed crashes nodes in such a way that any node can prove that they have exited.
func (s *stage) killed(ids ...string) {
	s.crash(ids...)
	if s.dead == nil {
		s.dead = make(map[string]bool)
	}
	for _, id := range ids {
		s.dead[id] = true
		if s.shadow != nil {
			s.shadow.ended(id)
		}
	}
}

func TestEnded_JoinerTakesOverImmediately(t *testing.T) {
	for _, members := range [][]string{{"a"}, {"a", "b"}, {"a", "b", "c"}} {
		s := newStage(t)
		s.enter(members...)
		s.advance(time.Minute)
		s.killed(members...)
		s.announce("x")
		took := s.until("x serves", func() bool { return s.serves("x") })
		assert.Less(t, took, 1500*time.Millisecond, "exited members: %v", members)
		s.wantMembers("x")
	}
}

func TestEnded_JoinerWaitsWithoutProof(t *testing.T) {
	s := newStage(t, shortStore)
	s.enter("a", "b", "c")
	s.killed("a", "c")
	s.crash("b") // b might only be paused
	s.announce("x")
	took := s.until("x serves", func() bool { return s.serves("x") })
	assert.Greater(t, took, s.params.Store, "b's view confirmation could have been valid for this long")
}

// Two of three members are killed and restarted, in quick succession or after the third
// has lost its lease.
func TestEnded_MinorityRecoversImmediately(t *testing.T) {
	for _, pause := range []time.Duration{0, 100 * time.Millisecond, 3 * time.Second} {
		s := newStage(t)
		s.enter("a", "b", "c")
		s.advance(time.Minute)
		s.killed("a")
		s.crash("b")
		s.advance(pause)
		s.announce("x")
		s.advance(100 * time.Millisecond)
		s.killed("b")
		s.announce("y")
		took := s.until("all nodes serve in the same view", func() bool { return s.onOneView("c", "x", "y") && s.members() == "c, x, y" })
		assert.Less(t, took, 1500*time.Millisecond, "after a pause of %v", pause)
	}
}

func TestEnded_RemovalSkipsLeaseWait(t *testing.T) {
	s := newStage(t)
	s.enter("a", "b", "c")
	s.killed("b")
	took := s.until("b is removed", func() bool { return s.members() == "a, c" })
	assert.Less(t, took, 600*time.Millisecond)
	assert.Equal(t, map[string]string{"b": "its process exited"}, s.view.Why)
	s.until("the others serve", func() bool { return s.onOneView("a", "c") })
}

// Non-monitors do not hear from each other, so they check for exited processes only when
// a monitor is silent.
func TestEnded_InquiresOnlyAboutSilentMembers(t *testing.T) {
	s := newStage(t)
	s.enter("a", "b", "c", "d", "e", "f", "g", "h")
	s.advance(time.Minute)
	before := s.inquiries
	s.advance(time.Minute)
	assert.Equal(t, before, s.inquiries, "inquiries while all members are healthy")
	s.killed("a", "b", "c", "d", "e", "g", "h")
	took := s.until("f serves alone", func() bool { return s.members() == "f" && s.serves("f") })
	assert.Less(t, took, 4*time.Second)
}

// A node that restarts during an override resumes the wait instead of starting over.
func TestOverride_ResumesWaitAfterRestart(t *testing.T) {
	s := newStage(t)
	s.enter("a", "b", "c")
	s.crash("a", "b", "c")
	began, starts := s.now, 0
	for ; s.members() == "a, b, c" && starts < 10; starts++ {
		id := string(rune('m' + starts))
		s.announce(id)
		s.advance(30 * time.Second)
		if s.members() != id {
			s.crash(id)
		}
	}
	waited := s.now - began
	assert.Greater(t, waited, s.params.Store)
	assert.Less(t, starts, 5)
	assert.Less(t, waited, 2*s.params.Store)
}

// Time spent waiting for a canceled override does not count toward the next one.
func TestOverride_CountsForOneIntentOnly(t *testing.T) {
	s := newStage(t)
	s.enter("a", "b", "c")
	s.cut([]string{"a", "b", "c"}, "store", "x")
	s.announce("x")
	s.until("x has waited for 30s", func() bool { return s.view.Stood > 30*time.Second })
	s.heal([]string{"a", "b", "c"}, "store", "x")
	s.until("the override is canceled", func() bool { return s.view.Override == "" })
	assert.Zero(t, s.view.Stood)
}

// A restored backup may contain an override that was later canceled. Serving members get
// time to cancel it again.
func TestOverride_CancelsIntentFromBackup(t *testing.T) {
	s := newStage(t)
	s.enter("a", "b", "c")
	old := *s.view
	old.Override, old.Stood, old.Nonce, old.Revision = "x-1", time.Hour, "x-1", old.Revision+1
	s.put(&old)
	s.tell()
	s.announce("x")
	s.advance(time.Minute)
	assert.False(t, s.view.Forced)
	s.until("all nodes serve in the same view", func() bool { return s.onOneView("a", "b", "c", "x") })
}

// A member of the first release drops unknown fields from the record. Without process
// names, no exit can be proven, and recovery takes the full wait.
func TestEnded_NoProofWithoutProcessNames(t *testing.T) {
	s := newStage(t, shortStore)
	s.dated = map[string]bool{"a": true}
	s.enter("a", "b", "c")
	s.killed("a", "b", "c")
	s.announce("x")
	took := s.until("x serves", func() bool { return s.serves("x") })
	assert.Greater(t, took, s.params.Store)
}

// reportExit kills nodes and reports their exits to all nodes, as their parent processes
// would.
func (s *stage) reportExit(ids ...string) {
	s.Helper()
	s.killed(ids...)
	for _, p := range s.players {
		s.event(p, sealedview.Exited{Members: ids})
	}
}

// Members that are notified of an exit wait for neither failure detection nor lease
// expiry.
func TestEnded_ExitReportTriggersImmediateFailover(t *testing.T) {
	for _, row := range []struct {
		members, ended, left []string
	}{
		{[]string{"a", "b", "c"}, []string{"a"}, []string{"b", "c"}},
		{[]string{"a", "b", "c"}, []string{"b"}, []string{"a", "c"}},
		{[]string{"a", "b", "c"}, []string{"c"}, []string{"a", "b"}},
		{[]string{"a", "b"}, []string{"a"}, []string{"b"}},
		{[]string{"a", "b"}, []string{"b"}, []string{"a"}},
		{[]string{"a", "b", "c", "d", "e"}, []string{"a", "b"}, []string{"c", "d", "e"}},
		{[]string{"a", "b", "c", "d", "e", "f"}, []string{"a"}, []string{"b", "c", "d", "e", "f"}},
	} {
		for offset := range 5 {
			s := newStage(t)
			s.stagger = 50 * time.Millisecond
			s.enter(row.members...)
			s.advance(time.Duration(offset) * 50 * time.Millisecond)
			s.reportExit(row.ended...)
			took := s.until("the others serve", func() bool { return s.onOneView(row.left...) })
			t.Logf("%v of %v: %v", row.ended, row.members, took)
			assert.LessOrEqual(t, took, 50*time.Millisecond, "exited %v, members %v", row.ended, row.members)
		}
	}
}
