package recorder

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// population returns n entries and a sample of them.
func population(n, limit int) (s *sample, all map[cluster.Identity]*entry) {
	s = &sample{limit: limit, of: make(map[*entry]struct{})}
	all = make(map[cluster.Identity]*entry)
	for i := range n {
		id := cluster.Identity{Kind: "user", Identity: fmt.Sprint(i)}
		e := &entry{id: id, hash: Hash(id)}
		all[id] = e
		s.add(e)
	}
	return s, all
}

// check verifies that s holds exactly the entries of its level.
func check(t *testing.T, s *sample, all map[cluster.Identity]*entry) {
	t.Helper()
	want := 0
	for _, e := range all {
		if Level(e.hash) >= s.level {
			want++
		}
	}
	if len(s.of) != want || want > s.limit {
		t.Errorf("sampled %d of %d at level %d, want %d (limit %d)", len(s.of), len(all), s.level, want, s.limit)
	}
	for e := range s.of {
		if all[e.id] != e || Level(e.hash) < s.level {
			t.Errorf("%s should not be in the sample at level %d", e.id, s.level)
		}
	}
}

func TestSample_StaysWithinLimit(t *testing.T) {
	const limit = 2048
	for _, n := range []int{0, 1, limit, limit + 1, 100_000} {
		s, all := population(n, limit)
		check(t, s, all)
		if n > limit && len(s.of) < limit/4 {
			t.Errorf("sampled %d of %d, want at least %d", len(s.of), n, limit/4)
		}
	}
}

func TestSample_LowersLevelAsEntriesEnd(t *testing.T) {
	s, all := population(20_000, 256)
	level := s.level
	for i, id := range slices.SortedFunc(maps.Keys(all), func(a, b cluster.Identity) int { return int(Hash(a)>>33) - int(Hash(b)>>33) }) {
		e := all[id]
		delete(all, id)
		s.remove(e, all)
		if i%997 == 0 {
			check(t, s, all)
		}
	}
	if level == 0 || s.level != 0 || len(s.of) != 0 {
		t.Errorf("empty population: level %d with %d entries, want 0 and 0; full population: level %d, want above 0", s.level, len(s.of), level)
	}
}

func TestSample_VersionGrowsWithEachChange(t *testing.T) {
	s, all := population(10, 100)
	if s.version != 10 {
		t.Errorf("version = %d after 10 changes, want 10", s.version)
	}
	for id, e := range all {
		delete(all, id)
		before := s.version
		s.remove(e, all)
		s.remove(e, all)
		if s.version != before+1 {
			t.Errorf("version = %d after one removal, want %d", s.version, before+1)
		}
	}
}

// Members that run different versions must sample the same identities.
func TestHash_IsFixed(t *testing.T) {
	for id, want := range map[cluster.Identity]uint64{
		{Kind: "user", Identity: "123"}: 0x168d4ce6da9254d3, {Kind: "a", Identity: "b/c"}: 0x32c668a914de94c6,
	} {
		if got := Hash(id); got != want {
			t.Errorf("Hash(%s) = %#x, want %#x", id, got, want)
		}
	}
}
