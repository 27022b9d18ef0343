package page

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/recorder"
	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/reporter"
	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/survey"
)

// settleTime is how long nothing must move before the moves are reported as one event.
const settleTime = 750 * time.Millisecond

// A moveTracker follows the sampled identities from member to member.
type moveTracker struct {
	level      int               // sampling level for all members
	hosts      map[uint64]string // address where each identity was last seen
	moved      map[[2]string]int // unreported moves by source and destination
	began      time.Time         // time of the first unreported move
	last       time.Time         // time of the latest move
	duplicates map[uint64]bool   // identities already reported as duplicates
}

func newMoveTracker() moveTracker {
	return moveTracker{hosts: make(map[uint64]string), moved: make(map[[2]string]int), duplicates: make(map[uint64]bool)}
}

// adjustLevel picks a level at which the combined samples fit the limit.
func (w *moveTracker) adjustLevel(all map[string]pollResult) {
	total := func(level int) (n int) {
		for _, s := range all {
			n += s.sample.count(level)
		}
		return n
	}
	for w.level < 63 && total(w.level) > reporter.MaxSampled {
		w.level++
	}
	if w.level > 0 && total(w.level) < reporter.MaxSampled/4 {
		w.level-- // the larger samples arrive with the next poll
	}
}

// count returns the number of hashes in s that belong to level.
func (s *sample) count(level int) (n int) {
	if s == nil {
		return 0
	}
	if s.level >= level {
		return len(s.hashes)
	}
	for _, hash := range s.hashes {
		if recorder.Level(hash) >= level {
			n++
		}
	}
	return n
}

// follow records moves and duplicate activations. It ignores members that are not
// serving.
func (w *moveTracker) follow(now time.Time, all map[string]pollResult, emit func(event, string, ...any), name func(string) string) {
	seen := make(map[uint64]string)
	for _, address := range slices.Sorted(maps.Keys(all)) {
		s := all[address]
		if s.sample == nil || !s.Serving(now) {
			continue
		}
		for _, hash := range s.sample.hashes {
			if recorder.Level(hash) < w.level {
				continue
			}
			if other, two := seen[hash]; two {
				w.checkDuplicate(hash, all[other], s, emit, name(other), name(address))
				continue
			}
			seen[hash] = address
			if home, known := w.hosts[hash]; known && home != address {
				w.moved[[2]string{home, address}]++
				w.last = now
				if w.began.IsZero() {
					w.began = now
				}
			}
			w.hosts[hash] = address
		}
	}
	maps.DeleteFunc(w.duplicates, func(hash uint64, _ bool) bool { return !w.isDuplicate(hash, now, all) })
	if len(w.hosts) > 8*reporter.MaxSampled {
		maps.DeleteFunc(w.hosts, func(hash uint64, _ string) bool { _, in := seen[hash]; return !in })
	}
	if len(w.moved) > 0 && now.Sub(w.last) >= settleTime {
		w.emit(emit, name)
	}
}

// checkDuplicate reports an identity that two members list, but only if both were polled
// again after both had first listed it. Otherwise it may simply have moved between the
// polls.
func (w *moveTracker) checkDuplicate(hash uint64, a, b pollResult, emit func(event, string, ...any), one, other string) {
	since, until := a.sample.since[hash], a.asked
	if s := b.sample.since[hash]; s.After(since) {
		since = s
	}
	if b.asked.Before(until) {
		until = b.asked
	}
	if since.After(until) || w.duplicates[hash] {
		return
	}
	w.duplicates[hash] = true
	if len(w.duplicates) == 1 {
		emit(event{Weight: survey.Worst}, "duplicate activation on %s and %s", one, other)
	}
}

// isDuplicate reports whether an identity is still on two members.
func (w *moveTracker) isDuplicate(hash uint64, now time.Time, all map[string]pollResult) bool {
	n := 0
	for _, s := range all {
		if s.sample != nil && s.Serving(now) {
			if _, in := s.sample.since[hash]; in {
				n++
			}
		}
	}
	return n > 1
}

// emit adds one event that summarizes the unreported moves.
func (w *moveTracker) emit(emit func(event, string, ...any), name func(string) string) {
	total, parts := 0, []string{}
	pairs := slices.SortedFunc(maps.Keys(w.moved), func(a, b [2]string) int {
		return cmp.Or(cmp.Compare(w.moved[b], w.moved[a]), slices.Compare(a[:], b[:]))
	})
	for i, pair := range pairs {
		total += w.moved[pair]
		if i < 4 {
			parts = append(parts, fmt.Sprintf("%s → %s (%d)", name(pair[0]), name(pair[1]), w.moved[pair]<<w.level))
		}
	}
	if len(pairs) > 4 {
		parts = append(parts, fmt.Sprintf("and %d more", len(pairs)-4))
	}
	about := ""
	if w.level > 0 {
		about = "about "
	}
	noun := "identities"
	if total == 1 {
		noun = "identity"
	}
	emit(event{At: w.began}, "%s%d %s moved: %s", about, total<<w.level, noun, strings.Join(parts, ", "))
	clear(w.moved)
	w.began = time.Time{}
}
