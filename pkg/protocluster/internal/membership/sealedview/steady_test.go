package sealedview_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/sealedview"
)

// asks returns one round of renewals as "from>to", or "from~>to" for those that need no
// reply.
func (s *stage) asks() string {
	s.Helper()
	var asks []string
	s.sent = func(from string, effect sealedview.Send) {
		if r, ok := effect.Message.(sealedview.Renew); ok {
			sign := ">"
			if r.HeartbeatOnly {
				sign = "~>"
			}
			asks = append(asks, from+sign+effect.To.ID)
		}
	}
	s.advance(s.params.Renew)
	s.sent = nil
	slices.Sort(asks)
	return strings.Join(asks, " ")
}

func TestSteady_AsksOnlyAQuorum(t *testing.T) {
	for members, want := range map[string]string{
		"a b":       "a>b b>a",
		"a b c":     "a>b b>c c>a",
		"a b c d":   "a>b b>c c>a d>a d>b d>c",
		"a b c d e": "a>b a>c b>c b>d c>d c>e d>a d>e e>a e>b",
	} {
		t.Run(members, func(t *testing.T) {
			s := newStage(t)
			s.enter(strings.Fields(members)...)
			s.advance(s.params.Lease)
			if got := s.asks(); got != want {
				t.Errorf("renewals in one round:\n%s, want\n%s", got, want)
			}
		})
	}
}

// A non-monitor asks three of the five voters per round, and each voter at least every
// third round.
func TestSteady_NonMonitorRotatesVoters(t *testing.T) {
	s := newStage(t)
	s.enter("a", "b", "c", "d", "e", "f")
	s.advance(s.params.Lease)
	last := make(map[string]int)
	for round := range 30 {
		asked := 0
		for ask := range strings.FieldsSeq(s.asks()) {
			if whom, ok := strings.CutPrefix(ask, "f>"); ok {
				asked++
				last[whom] = round
			}
		}
		for _, id := range []string{"a", "b", "c", "d", "e"} {
			if round-last[id] > 2 {
				t.Errorf("round %d: %s was last asked in round %d", round, id, last[id])
			}
		}
		if asked != 3 {
			t.Errorf("round %d: asked %d voters, want 3", round, asked)
		}
	}
}

// A member that misses a grant asks every voter, and a member that stops receiving
// renewals sends its own.
func TestSteady_MissedGrantAsksAllVoters(t *testing.T) {
	s := newStage(t)
	s.enter("a", "b", "c")
	s.advance(s.params.Lease)
	s.cut([]string{"a"}, "b")
	s.advance(2 * s.params.Renew)
	if got, want := s.asks(), "a>b a>c b>a b>c c>a"; got != want {
		t.Errorf("renewals while a and b are partitioned:\n%s, want\n%s", got, want)
	}
	for range 20 {
		if s.advance(s.params.Renew); !s.onOneView("a", "b", "c") {
			t.Fatalf("at %v a serves %t, b %t, c %t", s.now, s.serves("a"), s.serves("b"), s.serves("c"))
		}
	}
	s.heal([]string{"a"}, "b")
	s.advance(2 * s.params.Renew)
	if got, want := s.asks(), "a>b b>c c>a"; got != want {
		t.Errorf("renewals after healing:\n%s, want\n%s", got, want)
	}
}

// If only one member can reach the store, it confirms the view for all, even if no member
// needs its grant.
func TestSteady_AsksOnlyMemberWithStoreAccess(t *testing.T) {
	for _, members := range []string{"a b c", "a b c d", "a b c d e"} {
		for one := range strings.FieldsSeq(members) {
			// so that the confirmation does not expire exactly at a renewal
			s := newStage(t, func(p *sealedview.Params) { p.Store += p.Renew / 2 })
			s.enter(strings.Fields(members)...)
			others := slices.DeleteFunc(strings.Fields(members), func(id string) bool { return id == one })
			s.cut(others, "store")
			for end := s.now + 2*s.params.Store; s.now < end; {
				if s.advance(s.params.Renew / 10); !s.onOneView(strings.Fields(members)...) {
					t.Errorf("members %s, only %s reaches the store: not all serve at %v", members, one, s.now)
					break
				}
			}
		}
	}
}
