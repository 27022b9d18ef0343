package ownership

import (
	"maps"
	"slices"
	"sync"
	"time"
)

// This file tracks the members that were temporarily missing from a node's view.
// When two nodes meet again after a partition or a pause, it decides which of them has
// stale state and must reset its activations.
//
// It performs no I/O and starts no goroutines.

// grace is how long a member that is missing from reports still counts as up.
// Gossip-based providers occasionally declare a node dead that immediately refutes it.
const grace = 200 * time.Millisecond

// maxTracked limits the number of absent members that are tracked. Very few of them ever return
// under the same ID.
const maxTracked = 1000

// A absenceTracker records the absences that one node has observed. Create one with newAbsenceTracker. It is
// safe for concurrent use.
type absenceTracker struct {
	quiet time.Duration

	mu           sync.Mutex
	up           map[string]bool      // members that counted as up in the last report
	missingSince map[string]time.Time // when members in their grace period went missing
	away         map[string]*absent   // members that were up and are now absent
	lost         map[string]time.Time // when other members reset because this node's side won
	reset        time.Time            // when this node last reset
	winners      []string             // the side that won at that time
	heard        time.Time            // when this node last heard from another
	cut          time.Time            // when the last silence longer than quiet ended
}

// absent describes the absence of one member.
type absent struct {
	since      time.Time
	firstHeard time.Time // when this node first heard from any other node during the absence
	side       []string  // sorted IDs of the members that were up in the meantime
	back       time.Time // when the member returned; zero if it has not
}

// An absence describes one node's absence from another's view, as observed by the latter.
type absence struct {
	Missing time.Duration
	Side    []string // the members that were up in the observer's view
	Heard   bool     // the observer heard from other nodes in the meantime
}

// reportLag is how long a returning member's messages may precede its reappearance in a
// report.
const reportLag = 300 * time.Millisecond

func (s *absent) heard() bool {
	end := s.back
	if end.IsZero() {
		end = time.Now()
	}
	return !s.firstHeard.IsZero() && s.firstHeard.Before(end.Add(-reportLag))
}

// newAbsenceTracker returns an empty tracker. The node counts as having been partitioned if it hears
// from no other node for longer than quiet.
func newAbsenceTracker(quiet time.Duration) *absenceTracker {
	return &absenceTracker{
		quiet: quiet, heard: time.Now(), up: make(map[string]bool), missingSince: make(map[string]time.Time),
		away: make(map[string]*absent), lost: make(map[string]time.Time),
	}
}

// Observe processes a report, which maps each member's ID to whether it is up. It returns
// the members that are back, which do not count as up until Settle is called, and those
// that are missing but still in their grace period. If any are missing, call Observe again
// after grace.
func (b *absenceTracker) Observe(report map[string]bool) (back, missing []string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	missing = b.miss(report)
	clear(b.up)
	for _, id := range missing {
		b.up[id] = true
	}
	for id, up := range report {
		switch {
		case up && b.away[id] != nil:
			if back = append(back, id); b.away[id].back.IsZero() {
				b.away[id].back = time.Now()
			}
		case up:
			b.up[id] = true
		}
	}
	side := slices.Sorted(maps.Keys(b.up))
	for id, s := range b.away {
		if _, in := report[id]; !in {
			s.side, s.back = side, time.Time{}
		}
	}
	forget(b.away, func(s *absent) time.Time { return s.since })
	return back, missing
}

// miss marks members as absent once they have been missing for grace, and returns those
// that have been missing for less.
func (b *absenceTracker) miss(report map[string]bool) (missing []string) {
	now := time.Now()
	for id := range b.up {
		since, doubted := b.missingSince[id]
		switch _, in := report[id]; {
		case in:
			delete(b.missingSince, id)
		case !doubted:
			b.missingSince[id] = now
			missing = append(missing, id)
		case now.Sub(since) < grace:
			missing = append(missing, id)
		default:
			delete(b.missingSince, id)
			b.away[id] = &absent{since: now}
		}
	}
	return missing
}

// forget removes the oldest entries of m until it is within the limit.
func forget[V any](m map[string]V, age func(V) time.Time) {
	for len(m) > maxTracked {
		oldest := ""
		for id, v := range m {
			if oldest == "" || age(v).Before(age(m[oldest])) {
				oldest = id
			}
		}
		delete(m, oldest)
	}
}

// Hear records that a message arrived from another member or a client.
func (b *absenceTracker) Hear() {
	b.mu.Lock()
	defer b.mu.Unlock()
	now := time.Now()
	if now.Sub(b.heard) > b.quiet {
		b.cut = now
	}
	b.heard = now
	for _, s := range b.away {
		if s.firstHeard.IsZero() {
			s.firstHeard = now
		}
	}
}

// Of returns the absence of a member that is back.
func (b *absenceTracker) Of(id string) absence {
	b.mu.Lock()
	defer b.mu.Unlock()
	if s := b.away[id]; s != nil {
		return absence{time.Since(s.since), s.side, s.heard()}
	}
	return absence{}
}

// A verdict is the consequence of an absence for the node that was missing.
type verdict struct {
	Reset bool // the node has reset since the absence began, or is about to
	Lost  bool // the reset is due to the observer's side winning
	Now   bool // the node must reset now
}

// Judge decides whether this node must reset, given another node's report that it was
// absent.
//
// If the absence was one-sided, the observer has taken over this node's identities. The
// observer's side then wins, unless it is smaller than this node's side, which means that
// the observer was the one cut off. If each node missed the other, the larger side wins.
// Ties go to the side that heard from other nodes, and then to the side with the smallest
// ID.
func (b *absenceTracker) Judge(s absence) verdict {
	b.mu.Lock()
	defer b.mu.Unlock()
	began := time.Now().Add(-s.Missing)
	switch {
	case len(s.Side) == 0:
		return verdict{} // the observer saw no members and hosts nothing
	case !b.reset.Before(began):
		return verdict{Reset: true, Lost: slices.ContainsFunc(s.Side, func(id string) bool { return slices.Contains(b.winners, id) })}
	case slices.ContainsFunc(s.Side, func(id string) bool { return b.lost[id].After(began) }), !b.loses(began, s):
		return verdict{}
	}
	b.reset, b.winners = time.Now(), s.Side
	return verdict{Reset: true, Lost: true, Now: true}
}

// loses reports whether this node's side loses to the other.
func (b *absenceTracker) loses(began time.Time, other absence) bool {
	if i := slices.IndexFunc(other.Side, func(id string) bool { return b.away[id] != nil }); i >= 0 {
		own := b.away[other.Side[i]]
		return beats(without(other.Side, own.side), other.Heard, without(own.side, other.Side), own.heard())
	}
	cut := b.cut.After(began) || time.Since(b.heard) > b.quiet
	return cut || len(other.Side) >= len(without(slices.Sorted(maps.Keys(b.up)), other.Side))
}

// beats reports whether side a wins against side b, given whether each heard from other
// nodes.
func beats(a []string, aHeard bool, b []string, bHeard bool) bool {
	switch {
	case len(a) != len(b):
		return len(a) > len(b)
	case aHeard != bHeard:
		return aHeard
	}
	return slices.Compare(a, b) < 0
}

// without returns the elements of a that are not in b.
func without(a, b []string) (rest []string) {
	for _, id := range a {
		if !slices.Contains(b, id) {
			rest = append(rest, id)
		}
	}
	return rest
}

// Concede records that the side of a returning member has won. It reports whether this node
// must reset now.
func (b *absenceTracker) Concede(id string) (now bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	s := b.away[id]
	if s == nil || !b.reset.Before(s.since) {
		return false
	}
	b.reset, b.winners = time.Now(), []string{id}
	return true
}

// Resolve makes a returning member count as up from the next Observe. The argument lost
// records whether it lost to this node's side.
func (b *absenceTracker) Resolve(id string, lost bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if _, away := b.away[id]; away && lost {
		b.lost[id] = time.Now()
		forget(b.lost, func(t time.Time) time.Time { return t })
	}
	delete(b.away, id)
}
