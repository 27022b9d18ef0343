package search_test

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/protocol/explore/search"
)

// jugs is the water jug puzzle with jugs of 3 and 5 liters. It has 16 states, and
// measuring 4 liters takes six steps.
type jugs struct {
	want int  // the amount that counts as a violation, or 0 for none
	same bool // all states have the same hash
}

type liters struct{ three, five int }

func (jugs) Initial() liters { return liters{} }

func (jugs) Expander(visit func(string, *liters)) func(*liters) {
	return func(s *liters) {
		pour := min(s.three, 5-s.five)
		back := min(s.five, 3-s.three)
		visit("fill 3", &liters{3, s.five})
		visit("fill 5", &liters{s.three, 5})
		visit("empty 3", &liters{0, s.five})
		visit("empty 5", &liters{s.three, 0})
		visit("pour 3", &liters{s.three - pour, s.five + pour})
		visit("pour 5", &liters{s.three + back, s.five - back})
	}
}

func (j jugs) Hash(s *liters, seed uint64) uint64 {
	if j.same {
		return 7
	}
	return (uint64(s.three)<<8 | uint64(s.five) + 1) * (2*seed + 0x9e3779b97f4a7c15)
}

func (j jugs) Check(s *liters) string {
	if j.want > 0 && s.five == j.want {
		return fmt.Sprintf("%d litres", s.five)
	}
	return ""
}

// grid has size × size states, optionally with a violation in the far corner.
type grid struct {
	size  int
	wrong bool
}

type cell struct{ x, y int32 }

func (grid) Initial() cell { return cell{} }

func (g grid) Expander(visit func(byte, *cell)) func(*cell) {
	return func(s *cell) {
		if int(s.x) < g.size-1 {
			visit('x', &cell{s.x + 1, s.y})
		}
		if int(s.y) < g.size-1 {
			visit('y', &cell{s.x, s.y + 1})
		}
	}
}

func (grid) Hash(s *cell, seed uint64) uint64 {
	h := (uint64(s.x)<<32 | uint64(uint32(s.y))) + seed
	h = (h ^ h>>31) * 0xbf58476d1ce4e5b9
	h = (h ^ h>>27) * 0x94d049bb133111eb
	return h ^ h>>31
}

func (g grid) Check(s *cell) string {
	if g.wrong && int(s.x) == g.size-1 && int(s.y) == g.size-1 {
		return "corner"
	}
	return ""
}

func TestExhaust_VisitsAllStatesOnce(t *testing.T) {
	for _, workers := range []int{1, 2, 5} {
		got := search.Exhaust(t.Context(), jugs{}, search.Options{Workers: workers})
		if got.States != 16 || got.Transitions != 1+16*6 || !got.Complete || got.Wrong != "" {
			t.Errorf("jugs with %d workers: %+v, want 16 states, 97 transitions, complete", workers, got)
		}
		large := search.Exhaust(t.Context(), grid{size: 400}, search.Options{Workers: workers})
		if large.States != 400*400 || large.Depth != 2*399 || large.Frontier != 400 || !large.Complete {
			t.Errorf("grid with %d workers: %+v, want 160000 states, depth 798, frontier 400", workers, large)
		}
	}
}

func TestExhaust_FindsViolation(t *testing.T) {
	for _, workers := range []int{1, 4} {
		got := search.Exhaust(t.Context(), grid{size: 300, wrong: true}, search.Options{Workers: workers})
		if got.Wrong != "corner" || got.State != (cell{299, 299}) || got.Complete {
			t.Errorf("grid with %d workers: %+v, want the corner", workers, got)
		}
	}
}

func TestExhaust_ReportsIncompleteSearch(t *testing.T) {
	full := search.Exhaust(t.Context(), grid{size: 3000}, search.Options{Workers: 2, Memory: 1 << 20})
	if full.Complete || full.Wrong != "" || full.States == 0 {
		t.Errorf("search with 1 MiB: %+v, want incomplete", full)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if got := search.Exhaust(ctx, grid{size: 100}, search.Options{}); got.Complete {
		t.Errorf("Exhaust with a canceled context: %+v, want incomplete", got)
	}
	if got, _ := search.Shortest(ctx, grid{size: 100}, search.Options{}); got.Complete {
		t.Errorf("Shortest with a canceled context: %+v, want incomplete", got)
	}
}

// Hash collisions hide states. Collision bounds the probability.
func TestExhaust_IdentifiesStatesByHash(t *testing.T) {
	if got := search.Exhaust(t.Context(), jugs{same: true}, search.Options{}); got.States != 1 {
		t.Errorf("constant hash: %d states, want 1", got.States)
	}
	if got := search.Collision(1 << 30); got != 1.0/32 {
		t.Errorf("Collision(2³⁰) = %v, want 1/32", got)
	}
	if got := search.Exhaust(t.Context(), jugs{}, search.Options{Seed: 99}); got.States != 16 {
		t.Errorf("different seed: %d states, want 16", got.States)
	}
}

func TestShortest_ReturnsTheSteps(t *testing.T) {
	got, steps := search.Shortest(t.Context(), jugs{want: 4}, search.Options{})
	want := []string{"fill 5", "pour 5", "empty 3", "pour 5", "fill 5", "pour 5"}
	if got.Wrong != "4 litres" || !slices.Equal(steps, want) || got.Depth != len(want) {
		t.Errorf("four liters: %q via %q at depth %d, want %q", got.Wrong, steps, got.Depth, want)
	}
	got, steps = search.Shortest(t.Context(), jugs{}, search.Options{})
	if !got.Complete || got.States != 16 || len(steps) != 0 {
		t.Errorf("no violation: %+v via %q, want 16 states and no steps", got, steps)
	}
	corner, way := search.Shortest(t.Context(), grid{size: 50, wrong: true}, search.Options{})
	if corner.Wrong != "corner" || len(way) != 98 {
		t.Errorf("grid: %q in %d steps, want the corner in 98", corner.Wrong, len(way))
	}
}

func TestShortest_FindsViolationInInitialState(t *testing.T) {
	got, steps := search.Shortest(t.Context(), grid{size: 1, wrong: true}, search.Options{})
	if got.Wrong != "corner" || len(steps) != 0 {
		t.Errorf("1×1 grid: %q in %d steps, want the corner in 0", got.Wrong, len(steps))
	}
	if got := search.Exhaust(t.Context(), grid{size: 1, wrong: true}, search.Options{}); got.Wrong != "corner" {
		t.Errorf("Exhaust of a 1×1 grid: %+v, want the corner", got)
	}
}

func TestWalk_ReturnsPathToViolation(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	got, steps := search.Walk(ctx, grid{size: 4, wrong: true}, 20, search.Options{Seed: 3})
	if got.Wrong != "corner" || len(steps) != 6 {
		t.Errorf("Walk: %+v via %q, want the corner in 6 steps", got, steps)
	}
	again, same := search.Walk(ctx, grid{size: 4, wrong: true}, 20, search.Options{Seed: 3})
	if again.Transitions != got.Transitions || !slices.Equal(same, steps) {
		t.Errorf("Walk with the same seed took %d steps to %q, want %d to %q", again.Transitions, same, got.Transitions, steps)
	}
}

func BenchmarkExhaust(b *testing.B) {
	var states int64
	for b.Loop() {
		states += search.Exhaust(b.Context(), grid{size: 1000}, search.Options{Workers: 1}).States
	}
	b.ReportMetric(float64(states)/b.Elapsed().Seconds(), "states/s")
}
