package sealedview_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/protocluster/workshop/internal/soak"
	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/sealedview"
)

// leaves asks a member to leave, and stops it after a drain timeout whether or not it has left.
func (s *stage) leaves(ids ...string) {
	for _, id := range ids {
		s.event(s.player(id), sealedview.Leave{})
	}
	s.advance(time.Second)
	s.crash(ids...)
}

// awaitServing waits until a node serves, and fails if an identity could be active twice meanwhile.
func (s *stage) awaitServing(id string) time.Duration {
	s.Helper()
	return s.until(id+" serves", func() bool {
		var owners []string
		for _, p := range s.players {
			if s.may(p.self.ID) {
				owners = append(owners, p.self.ID)
			}
		}
		if len(owners) > 1 {
			s.Fatalf("at %v, %v may all activate the identity", s.now, owners)
		}
		return s.serves(id)
	})
}

// A rollout replaces every member with a node that can reach the store, one at a time.
type rollout struct {
	members []string
	cut     []string // the members that have lost the store
	expired bool     // they lost it so long ago that their view confirmations have expired
	stop    func(*stage, ...string)
	surge   bool // each replacement must serve before its predecessor stops
}

func (r rollout) run(t *testing.T) {
	t.Helper()
	s := newStage(t, func(p *sealedview.Params) { p.Store = 15 * time.Second })
	var replacements []string
	for _, id := range r.members {
		replacements = append(replacements, id+"2")
	}
	s.owner = s.first(slices.Concat(replacements, r.members)...)
	s.enter(r.members...)
	s.cut(r.cut, "store")
	if r.expired {
		s.advance(s.params.Stale())
	}
	for i, id := range r.members {
		if !r.surge {
			r.stop(s, id)
		}
		s.announce(replacements[i])
		if took, limit := s.awaitServing(replacements[i]), s.params.Stale()+15*time.Second; took > limit {
			t.Errorf("%s served after %v, want at most %v", replacements[i], took, limit)
		}
		if r.surge {
			r.stop(s, id)
		}
	}
	s.until("only replacements are members", func() bool { return !slices.ContainsFunc(r.members, s.view.Has) })
	for _, id := range replacements {
		if !s.player(id).evicted { // an evicted node would rejoin under a new ID
			s.awaitServing(id)
		}
	}
}

func TestRestart_RecoversMembersThatLostTheStore(t *testing.T) {
	stops := map[string]func(*stage, ...string){"leave": (*stage).leaves, "crash": (*stage).crash, "proven exit": (*stage).killed}
	for _, tt := range []struct{ members, cut string }{
		{"ab", "ab"}, {"ab", "a"}, {"ab", "b"},
		{"abc", "abc"}, {"abc", "ab"}, {"abc", "bc"}, {"abc", "ac"}, {"abc", "b"},
		{"abcde", "abcde"}, {"abcde", "abcd"}, {"abcde", "bcde"}, {"abcde", "cde"},
		{"abcdef", "abcde"}, // only a non-monitor can reach the store
	} {
		for how, stop := range stops {
			for _, r := range []rollout{{}, {expired: true}, {surge: true}, {expired: true, surge: true}} {
				if !soak.Long() && r.expired != r.surge {
					continue
				}
				r.members, r.cut, r.stop = strings.Split(tt.members, ""), strings.Split(tt.cut, ""), stop
				t.Run(fmt.Sprintf("%s of %s/%s/expired=%t,surge=%t", tt.cut, tt.members, how, r.expired, r.surge), r.run)
			}
		}
	}
}

// Monitors that lose the store after reading a join request keep pinging on the joiner.
func TestRestart_MembersLoseTheStoreDuringTheJoin(t *testing.T) {
	s := newStage(t)
	s.owner = s.first("d", "a")
	s.enter("a", "b", "c")
	s.announce("d")
	s.tell()
	s.cut([]string{"a", "b", "c"}, "store")
	if took := s.awaitServing("d"); took < s.params.Stale() || took > 90*time.Second {
		t.Errorf("d served after %v, want between %v and 90s", took, s.params.Stale())
	}
}

// Members that regain the store in time cancel the override and admit the joiner.
func TestRestart_MembersRegainTheStore(t *testing.T) {
	s := newStage(t)
	s.enter("a", "b", "c")
	s.cut([]string{"a", "b", "c"}, "store")
	s.announce("d")
	s.until("d declares an override", func() bool { return s.view.Override != "" })
	s.advance(70 * time.Second)
	s.heal([]string{"b"}, "store")
	if took := s.until("all serve", func() bool { return s.onOneView("a", "b", "c", "d") }); took > 2*time.Second || s.view.Forced {
		t.Errorf("took %v with Forced = %t, want at most 2s without an override", took, s.view.Forced)
	}
}

// After an outage that also affected the joiner, the members have time to reconnect.
func TestRestart_OutageOfTheStoreCausesNoOverride(t *testing.T) {
	s := newStage(t)
	s.enter("a", "b", "c")
	s.cut([]string{"a", "b", "c"}, "store")
	s.announce("d")
	s.cut([]string{"d"}, "store")
	s.advance(30 * time.Second)
	s.heal([]string{"d"}, "store")
	s.advance(5 * time.Second)
	s.heal([]string{"a", "b", "c"}, "store")
	s.until("all serve", func() bool { return s.onOneView("a", "b", "c", "d") })
	if warnings := s.warnings(); len(warnings) > 0 {
		t.Errorf("warnings = %q, want none", warnings)
	}
}
