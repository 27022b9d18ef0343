package sealedview_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/sealedview"
)

// A watch notification can arrive before the writer's own response. A member then
// requests a lease in a view that the voters have not installed yet.
func TestRenew_RetriesWhenVoterCatchesUp(t *testing.T) {
	for _, members := range []int{3, 4, 5} {
		all := []string{"a", "b", "c", "d", "e"}[:members]
		last := all[members-1]
		for _, first := range all[1 : members-1] {
			s := newStage(t)
			s.enter(all...)
			s.applied = func(string) {
				s.applied = nil
				s.event(s.player(first), sealedview.StoreChanged{View: s.view})
			}
			s.reportExit(last)
			took := s.until("all serve", func() bool { return s.onOneView(all[:members-1]...) })
			t.Logf("%d members, %s first: %v", members, first, took)
			assert.LessOrEqual(t, took, 50*time.Millisecond, "%d members, %s saw the view first", members, first)
		}
	}
}

// If that member is joining, the voters don't know it yet, and send no reply.
func TestRenew_JoinerSeesItsViewFirst(t *testing.T) {
	s := newStage(t)
	s.enter("a")
	var admitted time.Duration
	s.applied = func(string) {
		s.applied, admitted = nil, s.now
		s.event(s.player("b"), sealedview.StoreChanged{View: s.view})
	}
	s.announce("b")
	s.until("b serves", func() bool { return s.serves("b") })
	assert.LessOrEqual(t, s.now-admitted, 50*time.Millisecond)
}

// A writer may learn of its own view from a peer before the store responds. It must not
// conclude that the store lost the view.
func TestRenew_WriterLearnsOwnViewFromPeer(t *testing.T) {
	for _, members := range []int{2, 3, 4, 5} {
		all := []string{"a", "b", "c", "d", "e"}[:members]
		s := newStage(t)
		s.enter(all...)
		s.applied = func(author string) {
			s.applied = nil
			s.take(s.player(author), sealedview.Received{From: &s.player("b").self, Message: sealedview.ViewUpdate{View: s.view}})
		}
		s.announce("f")
		took := s.until("all serve", func() bool { return s.onOneView(append(all, "f")...) })
		t.Logf("%d members: %v", members, took)
		assert.Less(t, took, 500*time.Millisecond, "%d members, writer learned of its view from a peer", members)
	}
}

// A peer may push a view while a read is in flight, and before the clock has advanced. The old view in the result is no rollback.
func TestRenew_PushOvertakesReadAtTheSameTime(t *testing.T) {
	s := newStage(t)
	s.enter("a", "b", "c")
	b := s.player("b")
	assert.Contains(t, b.Step(s.now, sealedview.StoreChanged{}), sealedview.ReadStore{})
	result := sealedview.Read{Sent: s.now, View: s.view, Version: s.version}
	s.event(s.player("a"), sealedview.Leave{})
	s.take(b, sealedview.Received{From: &s.player("a").self, Message: sealedview.ViewUpdate{View: s.view}})
	assert.Greater(t, b.View().Epoch, result.View.Epoch)
	s.event(b, result)
	s.advance(1500 * time.Millisecond)
	assert.Empty(t, b.warnings)
	assert.True(t, s.serves("b"))
}

// The last member may learn of its view from the member that has left, before it has read the store. It cannot
// grant itself a lease until then, but it must not wait for the next round either.
func TestRenew_SoleVoterRetriesWhenViewIsConfirmed(t *testing.T) {
	for last, leaver := range map[string]string{"a": "b", "b": "a"} {
		s := newStage(t)
		s.enter("a", "b")
		s.advance(10 * time.Second)
		s.event(s.player(leaver), sealedview.Leave{})
		s.until("one member remains", func() bool { return s.members() == last })
		took := s.until("it serves", func() bool { return s.onOneView(last) })
		assert.LessOrEqual(t, took, 50*time.Millisecond, "%s remains", last)

		s.reads = make(map[string]int)
		s.advance(10 * s.params.Renew)
		assert.LessOrEqual(t, s.reads[last], 11, "later confirmations must start no rounds")
	}
}

// A record with an intent confirms nothing, so reading it must not start a round, which would read it again.
func TestRenew_UnconfirmedSoleVoterKeepsItsPace(t *testing.T) {
	s := newStage(t)
	s.enter("a")
	overridden := *s.view
	overridden.Override, overridden.Nonce = "x-1", "x-1"
	s.put(&overridden)
	s.event(s.player("a"), sealedview.ClockStopped{For: time.Second}) // discards the earlier confirmation
	s.reads = make(map[string]int)
	s.advance(4 * s.params.Renew)
	assert.False(t, s.serves("a"))
	assert.LessOrEqual(t, s.reads["a"], 5)
}
