package state

import (
	"strconv"
	"testing"
	"time"
)

// An index never misses a key, however many it holds, and rules out nearly all new ones.
func TestKeyIndex(t *testing.T) {
	const n = 3 * maxRecentKeys
	now := time.Now()
	key := func(i int) string { return digest([]byte(strconv.Itoa(i))) }
	x := keyIndex{recent: make(map[uint32]int64)}
	for i := range n {
		x.add(Reply{Key: key(i), Expires: now.Add(time.Hour)})
	}
	falsePositives := 0
	for i := 0; i < n; i += 10 {
		if !x.has(key(i), now) {
			t.Fatalf("key %d is missing", i)
		}
		if x.has(key(n+i), now) {
			falsePositives++
		}
	}
	if falsePositives > 10 {
		t.Errorf("got %d false positives, want at most 10", falsePositives)
	}
	if x.prune(now.Add(2 * time.Hour).UnixMilli()); len(x.recent)+len(x.runs) > 0 {
		t.Errorf("%d keys and %d runs remain after they expired", len(x.recent), len(x.runs))
	}
}
