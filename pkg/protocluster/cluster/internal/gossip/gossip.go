// Package gossip spreads each member's load to all nodes. It is a state machine without
// I/O, and the cost of a round does not depend on the size of the cluster.
package gossip

import (
	"maps"
	"math/rand/v2"
	"runtime/metrics"
	"slices"
	"sync"

	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/clusterpb"
)

const (
	// Peers is the number of members to gossip to in each round.
	Peers = 3
	// MaxLoads is the maximum number of loads in one message. The most recently updated are
	// sent.
	MaxLoads = 64
)

// Fingers returns the ring offsets of the peers that a member stays connected to in a
// view of n members: 1, 4, 16 and so on, or all offsets if n is small. Each member thus
// keeps O(log n) connections and can reach any other in a few hops. See the finger tables
// of Chord (Stoica et al., SIGCOMM 2001).
func Fingers(n int) []int {
	var distances []int
	for distance := 1; distance < n; {
		distances = append(distances, distance)
		if n <= 1+Peers {
			distance++
		} else {
			distance *= 4
		}
	}
	return distances
}

// Round returns the indexes of the members that the member at index self gossips to in
// this round, chosen at random from its fingers in a view of n members. It returns none
// if self is negative. It also returns none in the first round of each view, because the
// fingers change with the view.
func (s *State) Round(epoch uint64, self, n int) []int {
	s.mu.Lock()
	defer s.mu.Unlock()
	before := s.epoch
	if s.epoch = epoch; self < 0 || epoch != before {
		return nil
	}
	picks := Fingers(n)
	for i, distance := range picks {
		picks[i] = (self + distance) % n
	}
	rand.Shuffle(len(picks), func(i, j int) { picks[i], picks[j] = picks[j], picks[i] })
	return picks[:min(len(picks), Peers)]
}

// State holds the loads known to one node. The zero value is ready to use, and it is safe
// for concurrent use.
type State struct {
	mu      sync.Mutex
	round   uint64
	epoch   uint64           // epoch of the view in the last round
	entries map[string]entry // by member ID
}

type entry struct {
	load  *clusterpb.Load
	round uint64 // the local round in which the load was received
}

// Tell starts a round and returns the message to send. It takes ownership of own, the
// load of the local member self, which is nil on a client.
func (s *State) Tell(self string, own *clusterpb.Load) *clusterpb.Gossip {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.round++
	if own != nil {
		own.Member, own.Heartbeat = self, s.round
		s.note(own)
	}
	fresh := slices.SortedFunc(maps.Values(s.entries), func(a, b entry) int { return int(b.round) - int(a.round) })
	var m clusterpb.Gossip
	for _, r := range fresh[:min(len(fresh), MaxLoads)] {
		m.Loads = append(m.Loads, r.load)
	}
	return &m
}

func (s *State) note(l *clusterpb.Load) {
	if s.entries == nil {
		s.entries = make(map[string]entry)
	}
	s.entries[l.GetMember()] = entry{l, s.round}
}

// Hear merges the newer loads from m, for the members that interesting accepts. The
// function should reject the local member.
func (s *State) Hear(m *clusterpb.Gossip, interesting func(member string) bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, l := range m.GetLoads() {
		if interesting(l.GetMember()) && l.GetHeartbeat() > s.entries[l.GetMember()].load.GetHeartbeat() {
			s.note(l)
		}
	}
}

// Retain removes the members for which keep returns false.
func (s *State) Retain(keep func(member string) bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(s.entries, func(id string, _ entry) bool { return !keep(id) })
}

// All returns the latest known load of each member.
func (s *State) All() []*clusterpb.Load {
	s.mu.Lock()
	defer s.mu.Unlock()
	var all []*clusterpb.Load
	for _, r := range s.entries {
		all = append(all, r.load)
	}
	return all
}

// Pressure returns the number of runnable goroutines in this process divided by
// GOMAXPROCS.
func Pressure() float64 {
	sample := []metrics.Sample{{Name: "/sched/goroutines/runnable:goroutines"}, {Name: "/sched/gomaxprocs:threads"}}
	metrics.Read(sample)
	return float64(sample[0].Value.Uint64()) / float64(sample[1].Value.Uint64())
}
