package mpsc_test

import (
	"math"
	"slices"
	"testing"

	"github.com/protocluster/workshop/internal/soak"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/mpsc"
)

type pair struct{ item, with int }

// An attachment stays with its item through single and batched pushes, multiple slabs,
// PutBack and Close.
func TestRun_AttachmentsFollowItems(t *testing.T) {
	random := soak.Rand(t)
	for range 200 {
		var (
			q         mpsc.Queue[int, int]
			run       mpsc.Run[int, int]
			sent, got []pair
		)
		fresh := func(int) (item, with int) {
			p := pair{item: len(sent) + 1}
			if random.IntN(3) == 0 {
				p.with = -p.item
			}
			sent = append(sent, p)
			return p.item, p.with
		}
		handle := func() {
			for limit := random.IntN(400); !run.Empty() && limit > 0; limit-- {
				item, with := run.Next()
				if i, w := run.Last(); i != item || w != with {
					t.Fatalf("Last = %d, %d, want %d, %d", i, w, item, with)
				}
				got = append(got, pair{item, with})
				run.Done()
				if i, w := run.Last(); i != 0 || w != 0 {
					t.Fatalf("Last after Done = %d, %d, want 0, 0", i, w)
				}
			}
		}
		for range random.IntN(40) {
			switch random.IntN(4) {
			case 0:
				for range random.IntN(700) {
					item, with := fresh(0)
					_ = q.Push(item, with, math.MaxInt)
				}
			case 1:
				_ = q.PushAll(random.IntN(700), fresh, math.MaxInt)
			case 2:
				if run.Empty() {
					q.Swap(&run)
				}
				handle()
			case 3: // put back the most recently handled items
				var first mpsc.Run[int, int]
				n := min(random.IntN(5), len(got))
				for _, p := range got[len(got)-n:] {
					first.Add(p.item, p.with)
				}
				got = got[:len(got)-n]
				if run.PutBack(first); run.Len() < n {
					t.Fatalf("%d items are left, want the %d that were put back", run.Len(), n)
				}
			}
		}
		q.Close(&run)
		if want := len(sent) - len(got); run.Len() != want {
			t.Fatalf("%d items are left, want %d", run.Len(), want)
		}
		for !run.Empty() {
			handle()
		}
		if !slices.Equal(got, sent) {
			t.Fatalf("the %d items dequeued differ from the %d enqueued", len(got), len(sent))
		}
	}
}

func TestRun_PutBackKeepsLast(t *testing.T) {
	var run, first mpsc.Run[int, int]
	for item := 1; item <= 3; item++ {
		run.Add(item, -item)
		first.Add(10*item, 0)
	}
	run.Next()
	first.Next()
	run.PutBack(first)
	if item, with := run.Last(); item != 1 || with != -1 {
		t.Errorf("Last = %d, %d, want 1, -1", item, with)
	}
	run.Done()
	var got []pair
	for !run.Empty() {
		item, with := run.Next()
		got = append(got, pair{item, with})
	}
	if want := []pair{{20, 0}, {30, 0}, {2, -2}, {3, -3}}; !slices.Equal(got, want) {
		t.Errorf("items after PutBack = %v, want %v", got, want)
	}
}
