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

// An absenceTracker records the absences that one node has observed. Create one with newAbsenceTracker. It is
// safe for concurrent use.
type absenceTracker struct {
	quiet time.Duration

	mu           sync.Mutex
	up           map[string]bool           // members that counted as up in the last report
	missingSince map[string]time.Time      // when members in their grace period went missing
	absences     map[string]*absenceRecord // members that were up and are now absent
	lostAt       map[string]time.Time      // when other members reset because this node's side won
	lastReset    time.Time                 // when this node last reset
	winners      []string                  // the side that won at that time
	lastHeard    time.Time                 // when this node last heard from another
	silenceEnded time.Time                 // when the last silence longer than quiet ended
}

// An absenceRecord is this node's record of another member's absence.
type absenceRecord struct {
	since      time.Time
	firstHeard time.Time // when this node first heard from any other node during the absence
	side       []string  // sorted IDs of the members that were up in the meantime
	back       time.Time // when the member returned; zero if it has not
}

// An absenceNotice is what an observer tells a member that is back about its absence.
type absenceNotice struct {
	Missing     time.Duration
	Side        []string // the members that were up in the observer's view
	HeardOthers bool     // the observer heard from other nodes in the meantime
}

// reportLag is how long a returning member's messages may precede its reappearance in a
// report.
const reportLag = 300 * time.Millisecond

// heardOthers reports whether this node heard from others during the absence, so that it was not cut off itself. The last reportLag
// doesn't count, because those messages may be the returning member's.
func (s *absenceRecord) heardOthers() bool {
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
		quiet: quiet, lastHeard: time.Now(), up: make(map[string]bool), missingSince: make(map[string]time.Time),
		absences: make(map[string]*absenceRecord), lostAt: make(map[string]time.Time),
	}
}

// Observe processes a report, which maps each member's ID to whether it is up. It returns
// the members that are back, which do not count as up until Resolve is called, and those
// that are missing but still in their grace period. If any are missing, call Observe again
// after grace.
func (t *absenceTracker) Observe(report map[string]bool) (back, missing []string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	missing = t.trackMissing(report)
	clear(t.up)
	for _, id := range missing {
		t.up[id] = true
	}
	for id, up := range report {
		switch {
		case up && t.absences[id] != nil:
			back = append(back, id)
			if t.absences[id].back.IsZero() {
				t.absences[id].back = time.Now()
			}
		case up:
			t.up[id] = true
		}
	}
	side := slices.Sorted(maps.Keys(t.up))
	for id, s := range t.absences {
		if _, in := report[id]; !in {
			s.side, s.back = side, time.Time{}
		}
	}
	trimOldest(t.absences, func(s *absenceRecord) time.Time { return s.since })
	return back, missing
}

// trackMissing marks members as absent once they have been missing for grace, and returns those
// that have been missing for less.
func (t *absenceTracker) trackMissing(report map[string]bool) (missing []string) {
	now := time.Now()
	for id := range t.up {
		since, inGrace := t.missingSince[id]
		switch _, in := report[id]; {
		case in:
			delete(t.missingSince, id)
		case !inGrace:
			t.missingSince[id] = now
			missing = append(missing, id)
		case now.Sub(since) < grace:
			missing = append(missing, id)
		default:
			delete(t.missingSince, id)
			t.absences[id] = &absenceRecord{since: now}
		}
	}
	return missing
}

// trimOldest removes the oldest entries of m until it is within the limit.
func trimOldest[V any](m map[string]V, age func(V) time.Time) {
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
func (t *absenceTracker) Hear() {
	t.mu.Lock()
	defer t.mu.Unlock()
	now := time.Now()
	if now.Sub(t.lastHeard) > t.quiet {
		t.silenceEnded = now
	}
	t.lastHeard = now
	for _, s := range t.absences {
		if s.firstHeard.IsZero() {
			s.firstHeard = now
		}
	}
}

// NoticeFor returns the notice for a member that is back.
func (t *absenceTracker) NoticeFor(id string) absenceNotice {
	t.mu.Lock()
	defer t.mu.Unlock()
	if s := t.absences[id]; s != nil {
		return absenceNotice{time.Since(s.since), s.side, s.heardOthers()}
	}
	return absenceNotice{}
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
func (t *absenceTracker) Judge(notice absenceNotice) verdict {
	t.mu.Lock()
	defer t.mu.Unlock()
	began := time.Now().Add(-notice.Missing)
	wonLastReset := func(id string) bool { return slices.Contains(t.winners, id) }
	lostToThisSide := func(id string) bool { return t.lostAt[id].After(began) }
	switch {
	case len(notice.Side) == 0:
		return verdict{} // the observer saw no members and hosts nothing
	case !t.lastReset.Before(began): // this node has already reset since the absence began
		return verdict{Reset: true, Lost: slices.ContainsFunc(notice.Side, wonLastReset)}
	case slices.ContainsFunc(notice.Side, lostToThisSide), !t.loses(began, notice):
		return verdict{} // this node's side has already won, or wins now
	}
	t.lastReset, t.winners = time.Now(), notice.Side
	return verdict{Reset: true, Lost: true, Now: true}
}

// loses reports whether this node's side loses to the other.
func (t *absenceTracker) loses(began time.Time, other absenceNotice) bool {
	isAbsent := func(id string) bool { return t.absences[id] != nil }
	if i := slices.IndexFunc(other.Side, isAbsent); i >= 0 { // each side has missed the other
		own := t.absences[other.Side[i]]
		onlyTheirs := without(other.Side, own.side)
		onlyOurs := without(own.side, other.Side)
		return beats(onlyTheirs, other.HeardOthers, onlyOurs, own.heardOthers())
	}

	// The absence was one-sided. This node loses if it heard from no one for a while, or if its side is no larger.
	wasCutOff := t.silenceEnded.After(began) || time.Since(t.lastHeard) > t.quiet
	return wasCutOff || len(other.Side) >= len(without(slices.Sorted(maps.Keys(t.up)), other.Side))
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
func (t *absenceTracker) Concede(id string) (now bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	s := t.absences[id]
	if s == nil || !t.lastReset.Before(s.since) {
		return false
	}
	t.lastReset, t.winners = time.Now(), []string{id}
	return true
}

// Resolve makes a returning member count as up from the next Observe. The argument lost
// records whether it lost to this node's side.
func (t *absenceTracker) Resolve(id string, lost bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if _, away := t.absences[id]; away && lost {
		t.lostAt[id] = time.Now()
		trimOldest(t.lostAt, func(at time.Time) time.Time { return at })
	}
	delete(t.absences, id)
}
