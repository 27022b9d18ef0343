package memory

import (
	"cmp"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
)

func TestSortedSet_AgreesWithAMap(t *testing.T) {
	const size = 8 * maxBlock
	random := rand.New(rand.NewPCG(1, 2))
	set := sortedSet[int]{compare: cmp.Compare[int]}
	model := map[int]bool{}
	check := func() {
		t.Helper()
		all := slices.Sorted(maps.Keys(model))
		for _, pivot := range []int{-1, random.IntN(size), size} {
			i, want := slices.BinarySearch(all, pivot)
			if _, got := set.find(pivot); got != want {
				t.Fatalf("find(%d) = %t, want %t", pivot, got, want)
			}
			if got := slices.Collect(set.ascend(pivot, toEnd)); !slices.Equal(got, all[i:]) {
				t.Fatalf("ascend(%d) = %v, want %v", pivot, got, all[i:])
			}
			got := slices.Collect(set.descend(pivot, toEnd))
			slices.Reverse(got)
			if !slices.Equal(got, all[:i]) {
				t.Fatalf("descend(%d) = the reverse of %v, want that of %v", pivot, got, all[:i])
			}
		}
	}

	for i := range 2 * size {
		n := random.IntN(size)
		set.put(n)
		model[n] = true
		if i%4 == 0 { // so that a later element reuses a slot
			n = random.IntN(size)
			set.remove(n)
			delete(model, n)
		}
		if i%100 == 0 {
			check()
		}
	}
	for i, n := range random.Perm(size) {
		set.remove(n)
		delete(model, n)
		if i%100 == 0 {
			check()
		}
	}
	if !set.empty() {
		t.Errorf("the set has %d blocks after every element was removed, want none", len(set.order.blocks))
	}
}
