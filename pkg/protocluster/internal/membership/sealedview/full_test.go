package sealedview_test

import (
	"strings"
	"testing"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/sealedview"
)

// kindSize is the length of the kind that makes up most of a member's record on a full stage.
const kindSize = 1000

// newFullStage returns a cluster whose store has no room for another member.
func newFullStage(t testing.TB, members ...string) *stage {
	t.Helper()
	s := newStage(t)
	s.kinds = make(map[string]sealedview.Member)
	for _, id := range append([]string{"x", "y", "z"}, members...) {
		s.kinds[id] = sealedview.Member{Kinds: []string{strings.Repeat("k", kindSize)}}
	}
	s.enter(members...)
	s.limit = s.size(s.view) + kindSize*9/10
	return s
}

// queue starts nodes that request to join at the same time.
func (s *stage) queue(ids ...string) {
	s.Helper()
	for _, id := range ids {
		s.announce(id)
	}
	s.tell()
}

func TestFullView_ReplacesMembers(t *testing.T) {
	crash := func(s *stage) { s.crash("a") }
	exit := func(s *stage) { s.crash("a"); s.dead = map[string]bool{"a": true} }
	leave := func(s *stage) { s.event(s.player("a"), sealedview.Leave{}) }
	for _, row := range []struct {
		name    string
		members string
		event   func(*stage)
		within  time.Duration
	}{
		{"crash", "a b c", crash, 1500 * time.Millisecond},
		{"crash in a pair", "a b", crash, 2500 * time.Millisecond},
		{"exit", "a b c", exit, time.Second},
		{"leave", "a b c", leave, 500 * time.Millisecond},
		{"leave of the only member", "a", leave, 500 * time.Millisecond},
		{"override", "a b c", func(s *stage) { s.crash("a", "b") }, 90 * time.Second},
	} {
		for _, waited := range []time.Duration{0, 3 * time.Second} {
			t.Run(row.name+" after "+waited.String(), func(t *testing.T) {
				members := strings.Fields(row.members)
				s := newFullStage(t, members...)
				s.queue("x", "y", "z")
				s.advance(waited)
				row.event(s)
				if took := s.until("a is gone", func() bool { return !s.view.Has("a") }); took > row.within {
					t.Errorf("a was removed after %v, want at most %v", took, row.within)
				}
				s.advance(2 * time.Second)
				for _, id := range members[1:] {
					if s.player(id).evicted {
						t.Errorf("%s was removed although it is healthy", id)
					}
				}
				if len(s.view.Members) != len(members) || !s.onOneView(s.view.Monitors()...) {
					t.Errorf("members = %s, want %d that serve", s.members(), len(members))
				}
			})
		}
	}
}

func TestFullView_AdmitsPartOfBatch(t *testing.T) {
	s := newFullStage(t, "a")
	s.limit += 2 * kindSize
	s.queue("x", "y", "z")
	s.advance(s.params.Lease)
	s.wantMembers("a, x, y")
}

func TestFullView_LargeJoinerDoesNotBlockSmallOne(t *testing.T) {
	s := newFullStage(t, "a", "b", "c")
	delete(s.kinds, "z")
	s.queue("x", "y", "z")
	s.advance(5 * time.Second)
	s.wantMembers("a, b, c, z")
}

// The wait is long enough for a joiner to take over, if the members failed to cancel its intents.
func TestFullView_RetriesUntilLimitIsRaised(t *testing.T) {
	const seconds = 100
	s := newFullStage(t, "a", "b", "c")
	before := s.view.Stamp
	s.queue("x", "y")
	s.advance(seconds * time.Second)
	if s.view.Stamp != before || !s.onOneView("a", "b", "c") {
		t.Errorf("the waiting nodes disturbed the cluster; members = %s", s.members())
	}
	logged := strings.Join(s.player("x").warnings, "\n")
	for _, want := range []string{"has admitted this node", "is pending; taking over"} {
		if !strings.Contains(logged, want) {
			t.Errorf("the waiting node logged %q, want it to contain %q", logged, want)
		}
	}
	if most := 3 * seconds; s.rejected > most {
		t.Errorf("the store rejected %d writes, want at most %d", s.rejected, most)
	}
	s.limit = 0
	if took := s.until("all have joined", func() bool { return s.onOneView("x", "y") }); took > 2*time.Second {
		t.Errorf("joining took %v after the limit was raised, want at most 2s", took)
	}
}

// The limit rises until the last member is admitted, which leaves as little room as an admission can.
func TestFullView_AdmissionLeavesRoom(t *testing.T) {
	for name, event := range map[string]func(*stage){
		"leave":           func(s *stage) { s.event(s.player("a"), sealedview.Leave{}) },
		"crash in a pair": func(s *stage) { s.crash("a") },
		"override":        func(s *stage) { s.crash("a", "x"); s.queue("y") },
	} {
		t.Run(name, func(t *testing.T) {
			s := newFullStage(t, "a")
			s.queue("x")
			for s.advance(time.Second); !s.view.Has("x"); {
				s.limit = s.needed
				s.until("the next attempt", func() bool { return s.view.Has("x") || s.needed > s.limit })
			}
			s.advance(time.Second)
			event(s)
			s.until("a is gone", func() bool { return !s.view.Has("a") })
		})
	}
}

// A stored view may have been filled without a reserve, so no other write may require one.
func TestFullView_RecoversWithoutReserve(t *testing.T) {
	for name, event := range map[string]func(*stage){
		"leave":    func(s *stage) { s.event(s.player("a"), sealedview.Leave{}) },
		"crash":    func(s *stage) { s.crash("a") },
		"override": func(s *stage) { s.crash("a", "b") },
		"takeover": func(s *stage) { s.crash("a", "b", "c") },
		"override of a fork": func(s *stage) {
			s.crash("a", "b", "x")
			s.advance(2 * time.Second)
			fork := *s.view
			fork.Seal, fork.Nonce = "fork", "fork"
			fork.Members = []sealedview.Member{s.player("a").self, s.player("c").self, s.player("x").self}
			s.put(&fork)
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newFullStage(t, "a", "b", "c")
			s.limit = s.size(s.view) + 100
			s.queue("x")
			event(s)
			s.until("a is gone", func() bool { return !s.view.Has("a") })
		})
	}
}

// A pending intent blocks view changes, so the monitors must cancel it even if all have drained.
func TestFullView_DrainedMonitorCancelsIntent(t *testing.T) {
	for _, members := range []string{"a", "a b c", "a b c d e f g"} {
		t.Run(members, func(t *testing.T) {
			s := newFullStage(t, strings.Fields(members)...)
			s.owner = func(*sealedview.View) string { return "" }
			s.queue("x")
			monitors := s.players[:len(s.view.Monitors())]
			for _, p := range monitors {
				p.holds, p.neverReleases = true, true
				s.event(p, sealedview.Leave{})
			}
			s.until("x declares an intent", func() bool { return s.view.Override != "" })
			for _, p := range monitors {
				p.holds = false
				s.event(p, sealedview.Drained{})
			}
			took := s.until("a has left", func() bool { s.tell(); return !s.view.Has("a") })
			if took > 2*time.Second {
				t.Errorf("the leave took %v, want at most 2s", took)
			}
		})
	}
}

func TestFullView_SkipsUnreachableJoiner(t *testing.T) {
	s := newFullStage(t, "a", "b", "c")
	s.queue("x")
	s.advance(3 * time.Second)
	delete(s.kinds, "y") // small enough to fit
	s.cut([]string{"y"}, "a", "b", "c")
	s.queue("y")
	s.applied = func(string) { s.wantMembers("a, b, c") }
	s.advance(3 * time.Second)
}

func TestFullView_IgnoresLateRejection(t *testing.T) {
	s := newFullStage(t, "a")
	s.event(s.player("a"), sealedview.WriteResult{Nonce: "abandoned", Err: sealedview.ErrTooLarge})
	s.wantMembers("a")
}
