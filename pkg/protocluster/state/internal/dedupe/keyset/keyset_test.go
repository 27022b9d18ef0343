package keyset

import (
	"strconv"
	"testing"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/state/internal/digest"
)

// A set never misses a key, however many it holds, and rules out nearly all new ones.
func TestSet(t *testing.T) {
	const n = 3 * maxRecentKeys
	now := time.Now()
	key := func(i int) string { return digest.Of([]byte(strconv.Itoa(i))) }
	s := New()
	for i := range n {
		s.Add(key(i), now.Add(time.Hour), time.Now)
	}
	falsePositives := 0
	for i := 0; i < n; i += 10 {
		if !s.Has(key(i), now) {
			t.Fatalf("key %d is missing", i)
		}
		if s.Has(key(n+i), now) {
			falsePositives++
		}
	}
	if falsePositives > 10 {
		t.Errorf("got %d false positives, want at most 10", falsePositives)
	}
	if s.prune(now.Add(2 * time.Hour).UnixMilli()); len(s.recent)+len(s.blocks) > 0 {
		t.Errorf("%d keys and %d runs remain after they expired", len(s.recent), len(s.blocks))
	}
}
