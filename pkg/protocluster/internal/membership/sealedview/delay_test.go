package sealedview_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/sealedview"
)

func delayOf(d time.Duration) func(*sealedview.Params) {
	return func(p *sealedview.Params) { p.RemovalDelay = d }
}

func TestRemovalDelay_AppliesOnlyWithoutProofOfExit(t *testing.T) {
	const delay = 2 * time.Second
	for _, members := range [][]string{{"a", "b"}, {"a", "b", "c"}} {
		failover := func(delay time.Duration, stop func(*stage, ...string)) time.Duration {
			s := newStage(t, delayOf(delay))
			s.enter(members...)
			s.advance(5 * time.Second)
			stop(s, "b")
			return s.until("b is removed", func() bool { return !s.view.Has("b") })
		}

		assert.Equal(t, failover(0, (*stage).killed), failover(delay, (*stage).killed), "%v", members)
		assert.InDelta(t, failover(0, (*stage).crash)+delay, failover(delay, (*stage).crash), float64(150*time.Millisecond), "%v", members)
	}
}

func TestRemovalDelay_JoinerIsAdmittedWithTheRemoval(t *testing.T) {
	for _, members := range [][]string{{"a", "b"}, {"a", "b", "c"}} {
		s := newStage(t, delayOf(2*time.Second))
		s.enter(members...)
		s.advance(5 * time.Second)
		s.crash("b")
		s.advance(time.Second)

		s.announce("x")
		s.until("x is admitted", func() bool { return s.view.Has("x") })
		assert.Contains(t, s.view.Why, "b", "%v", members)
	}
}

// Only a and b can write the view, and each suspects the other for good.
func TestRemovalDelay_BrokenLinkDoesNotKeepJoinersOut(t *testing.T) {
	s := newStage(t, delayOf(2*time.Second))
	s.enter("a", "b", "c")
	s.cut([]string{"a"}, "b")
	s.cut([]string{"c"}, "store")
	s.advance(time.Second)

	s.announce("x")
	took := s.until("x is admitted", func() bool { return s.view.Has("x") })
	assert.Less(t, took, 3500*time.Millisecond)
}

// In a view of two, the member that is cut off could win the store's vote.
func TestRemovalDelay_LeaveWaitsForAMemberThatIsCutOff(t *testing.T) {
	for _, canSend := range []bool{false, true} {
		s := newStage(t, delayOf(2*time.Second))
		s.enter("a", "b", "c")
		s.advance(5 * time.Second)
		s.cut([]string{"a"}, "b", "c")
		s.cuts[[2]string{"a", "b"}], s.cuts[[2]string{"a", "c"}] = !canSend, !canSend

		leaver := s.player("c")
		leaver.holds, leaver.neverReleases = true, true
		s.event(leaver, sealedview.Leave{})
		s.advance(2 * time.Second)
		s.event(leaver, sealedview.Drained{})

		s.until("c has left", func() bool { return !s.view.Has("c") })
		assert.Equal(t, "b", s.members(), "a can send: %v", canSend)
	}
}

// The view that marks c as leaving restarts the time for which a has lacked a lease, but not its silence.
func TestRemovalDelay_QuickLeaveWaitsForASilentMember(t *testing.T) {
	s := newStage(t, delayOf(2*time.Second))
	s.enter("a", "b", "c")
	s.cut([]string{"a"}, "b", "c")
	s.advance(time.Second)

	s.event(s.player("c"), sealedview.Leave{})
	s.until("c has left", func() bool { return !s.view.Has("c") })
	s.wantMembers("b")
}

func TestRemovalDelay_LeaveWaitsNoLongerThanNeeded(t *testing.T) {
	const delay, atOnce = 2 * time.Second, 100 * time.Millisecond
	for name, row := range map[string]struct {
		others, unreachable []string // as seen from the member that leaves
		delay, limit        time.Duration
	}{
		"all are healthy":         {[]string{"a", "b"}, nil, delay, atOnce},
		"three members remain":    {[]string{"a", "b", "c"}, []string{"a"}, delay, atOnce},
		"there is no delay":       {[]string{"a", "b"}, []string{"a"}, 0, atOnce},
		"only one link is broken": {[]string{"a", "b"}, []string{"a"}, delay, delay + 3*time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			s := newStage(t, delayOf(row.delay))
			s.enter(row.others...)
			s.enter("x")
			s.cut([]string{"x"}, row.unreachable...)
			s.advance(650 * time.Millisecond)

			s.event(s.player("x"), sealedview.Leave{})
			took := s.until("x has left", func() bool { return !s.view.Has("x") })
			assert.Less(t, took, row.limit)
		})
	}
}
