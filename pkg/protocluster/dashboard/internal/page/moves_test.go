package page

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/recorder"
	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/reporter"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/dashboardpb"
)

// A scenario feeds handwritten reports to a moveTracker.
type scenario struct {
	moves  moveTracker
	all    map[string]pollResult
	now    time.Time
	events []string
}

func newScenario() *scenario {
	return &scenario{moves: newMoveTracker(), all: make(map[string]pollResult), now: time.Now()}
}

// report records that member hosts the given hashes, in response to a poll sent the given
// time ago.
func (s *scenario) report(member string, asked time.Duration, reply *dashboardpb.ReportReply, hashes ...uint64) {
	reply.System, reply.Sample = member, &dashboardpb.Sample{Version: 1, Hashes: hashes}
	sample := newSample(reply, s.all[member], s.now)
	s.all[member] = pollResult{Reply: reply, Answered: s.now, Waited: s.now, asked: s.now.Add(-asked), sample: sample}
}

// advance moves the clock forward and runs the tracker.
func (s *scenario) advance(d time.Duration) {
	s.now = s.now.Add(d)
	for member, m := range s.all {
		m.Waited = s.now
		s.all[member] = m
	}
	emit := func(_ event, format string, args ...any) { s.events = append(s.events, fmt.Sprintf(format, args...)) }
	s.moves.adjustLevel(s.all)
	s.moves.follow(s.now, s.all, emit, func(address string) string { return address })
}

func leased() *dashboardpb.ReportReply {
	return &dashboardpb.ReportReply{Leased: true, Strict: 1, StoreAge: 1}
}

func TestMoveTracker_SummarizesMoves(t *testing.T) {
	s := newScenario()
	s.report("m1", 0, leased(), 1, 2, 3)
	s.report("m2", 0, leased(), 4)
	s.advance(time.Second)
	s.report("m1", 0, leased(), 1)
	s.report("m2", 0, leased(), 4, 2)
	s.report("m3", 0, leased(), 3)
	s.advance(100 * time.Millisecond)
	if len(s.events) != 0 {
		t.Errorf("got events %q before the moves settled, want none", s.events)
	}
	s.advance(settleTime)
	if want := []string{"2 identities moved: m1 → m2 (1), m1 → m3 (1)"}; !slices.Equal(s.events, want) {
		t.Errorf("events = %q, want %q", s.events, want)
	}
	s.advance(time.Hour)
	if len(s.events) != 1 {
		t.Errorf("events = %q, want exactly one", s.events)
	}
}

// Members are polled at different times, so both may list an identity that moved between
// the polls.
func TestMoveTracker_MoveBetweenPollsIsNotDuplicate(t *testing.T) {
	s := newScenario()
	s.report("m1", 20*time.Millisecond, leased(), 1)
	s.advance(250 * time.Millisecond)
	s.report("m2", 20*time.Millisecond, leased(), 1) // m1 has released it but has not been polled since
	s.advance(0)
	if len(s.moves.duplicates) != 0 || len(s.events) != 0 {
		t.Errorf("got %d duplicates and events %q, want none", len(s.moves.duplicates), s.events)
	}
}

func TestMoveTracker_ReportsDuplicate(t *testing.T) {
	s := newScenario()
	for range 3 {
		s.report("m1", 20*time.Millisecond, leased(), 1)
		s.report("m2", 20*time.Millisecond, leased(), 1, 2)
		s.advance(250 * time.Millisecond)
	}
	if want := []string{"duplicate activation on m1 and m2"}; len(s.moves.duplicates) != 1 || !slices.Equal(s.events, want) {
		t.Errorf("got %d duplicates and events %q, want 1 and %q", len(s.moves.duplicates), s.events, want)
	}
	s.report("m1", 0, leased())
	s.advance(250 * time.Millisecond)
	if len(s.moves.duplicates) != 0 {
		t.Error("the duplicate is still reported after one activation ended")
	}
}

func TestMoveTracker_IgnoresMemberWithoutLease(t *testing.T) {
	s := newScenario()
	for range 3 {
		s.report("m1", 20*time.Millisecond, &dashboardpb.ReportReply{Strict: 1, StoreAge: 1}, 1)
		s.report("m2", 20*time.Millisecond, leased(), 1)
		s.advance(250 * time.Millisecond)
	}
	if len(s.moves.duplicates) != 0 {
		t.Errorf("events = %q, want no duplicate because m1 has no lease", s.events)
	}
}

func TestMoveTracker_LimitsSampleSize(t *testing.T) {
	s := newScenario()
	var all []uint64
	for i := range 40_000 {
		all = append(all, recorder.Hash(cluster.Identity{Kind: "user", Identity: fmt.Sprint(i)}))
	}
	for m := range 20 { // each member's sample is within its own limit
		own := all[m*2000 : (m+1)*2000]
		s.report(fmt.Sprint("m", m), 0, leased(), own...)
	}
	s.advance(time.Second)
	seen := 0
	for _, m := range s.all {
		seen += m.sample.count(s.moves.level)
	}
	if seen > reporter.MaxSampled || seen < reporter.MaxSampled/4 {
		t.Errorf("%d dots at level %d, want at most %d and at least a quarter of that", seen, s.moves.level, reporter.MaxSampled)
	}
	for _, m := range slices.Sorted(maps.Keys(s.all)) { // most activations end
		s.report(m, 0, leased(), s.all[m].sample.hashes[:20]...)
	}
	for range 10 {
		s.advance(time.Second)
	}
	if s.moves.level != 0 || strings.Contains(fmt.Sprint(s.events), "moved") {
		t.Errorf("level = %d for 400 identities with events %q, want 0 and no moves", s.moves.level, s.events)
	}
}
