package activation

import (
	"slices"
	"testing"
	"time"

	"github.com/protocluster/workshop/internal/soak"
)

type thing struct {
	lruItem[*thing]

	used time.Duration
	in   bool
}

// The heap agrees with a linear search under random operations.
func TestLRUHeap_MatchesLinearSearch(t *testing.T) {
	rng := soak.Rand(t)
	things := make([]*thing, 50)
	for i := range things {
		things[i] = new(thing)
	}
	var h lruHeap[*thing]
	in := 0
	for step := range 10_000 {
		it := things[rng.IntN(len(things))]
		switch now := time.Duration(step + 1); {
		case rng.IntN(3) > 0:
			it.used = now
			it.Use(now)
		case it.in:
			h.Remove(&it.lruItem)
			it.in = false
			in--
		default:
			h.Push(&it.lruItem, it)
			it.in = true
			in++
		}
		want := time.Duration(1 << 62)
		for _, other := range things {
			if other.in {
				want = min(want, other.used)
			}
		}
		got, used, ok := h.Oldest()
		if ok != (in > 0) || h.Len() != in || ok && (used != want || got.used != want) {
			t.Fatalf("step %d: Oldest = %v, %v, Len = %d; want %v of %d", step, used, ok, h.Len(), want, in)
		}
	}
}

func TestLRUHeap_RemoveAbsentItem(t *testing.T) {
	var h lruHeap[*thing]
	a, b := new(thing), new(thing)
	h.Push(&a.lruItem, a)
	h.Remove(&b.lruItem)
	h.Remove(&a.lruItem)
	h.Remove(&a.lruItem)
	if _, _, ok := h.Oldest(); ok || h.Len() != 0 {
		t.Errorf("Len = %d, want 0", h.Len())
	}
}

// Beyond and Until remove the least recently used items and keep the rest.
func TestLRUHeap_TakesTheOldest(t *testing.T) {
	var h lruHeap[int]
	items := make([]lruItem[int], 10)
	for i := range items {
		items[i].Use(time.Duration(i))
		h.Push(&items[i], i)
	}
	items[0].Use(20)
	items[3].Use(5)
	if got := h.Beyond(8); !slices.Equal(got, []int{1, 2}) {
		t.Errorf("Beyond(8) = %v, want 1 and 2", got)
	}
	got, oldest := h.Until(5, 100)
	slices.Sort(got)
	if !slices.Equal(got, []int{3, 4, 5}) || oldest != 6 {
		t.Errorf("Until(5) = %v, %v; want [3 4 5], 6", got, oldest)
	}
	if got, oldest := h.Until(50, 100); len(got) != 5 || got[4] != 0 || oldest != 100 || h.Len() != 0 {
		t.Errorf("Until(50) = %v, %v; want the remaining items with 0 last, and 100", got, oldest)
	}
	if got := h.Beyond(0); got != nil {
		t.Errorf("Beyond of an empty heap = %v", got)
	}
	h.Remove(&items[0]) // no-op
}
