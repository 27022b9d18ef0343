package state

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"hash/fnv"
	"maps"
	"slices"
	"time"
)

// A keyIndex loads up to maxLoaded keys. It holds up to maxRecentKeys keys in a map, and then
// moves them to a run, of which it keeps up to maxRuns. It therefore uses at most 20 MB.
const (
	maxLoaded     = 100_000
	maxRecentKeys = 1 << 16
	maxRuns       = 64
)

// A keyIndex is the set of keys that an identity may have stored. It spares a request with a
// new key a read from the store. It misses keys stored by a concurrent activation, but then
// this activation cannot save anyway. Its times are Unix milliseconds.
type keyIndex struct {
	recent  map[uint32]int64 // expiry by hash of the key; nil until loaded
	pruneAt int              // size of recent at which expired keys are next removed
	runs    []keyRun         // oldest first
	partial int64            // keys that expire up to this time may be missing
}

// A keyRun is a compact set of keys, which is dropped once they have all expired.
type keyRun struct {
	hashes  []uint32 // sorted
	expires int64
}

func indexHash(key string) uint32 {
	h := fnv.New32a()
	_, _ = h.Write([]byte(key)) // never fails
	return h.Sum32()
}

func (x *keyIndex) add(r Reply) {
	if len(x.recent) >= x.pruneAt {
		x.prune(time.Now().UnixMilli())
	}
	h := indexHash(r.Key)
	x.recent[h] = max(x.recent[h], r.Expires.UnixMilli())
}

// prune removes the expired keys, and compacts the rest if there are many.
func (x *keyIndex) prune(now int64) {
	maps.DeleteFunc(x.recent, func(_ uint32, expires int64) bool { return expires < now })
	x.runs = slices.DeleteFunc(x.runs, func(r keyRun) bool { return r.expires < now })
	if len(x.recent) > maxRecentKeys/2 {
		x.runs = append(x.runs, keyRun{slices.Sorted(maps.Keys(x.recent)), slices.Max(slices.Collect(maps.Values(x.recent)))})
		clear(x.recent)
	}
	if len(x.runs) > maxRuns {
		x.partial = max(x.partial, x.runs[0].expires)
		x.runs = slices.Delete(x.runs, 0, 1)
	}
	x.pruneAt = min(2*len(x.recent)+16, maxRecentKeys)
}

func (x *keyIndex) mayHave(key string, now time.Time) bool {
	h := indexHash(key)
	return max(x.partial, x.recent[h]) >= now.UnixMilli() || slices.ContainsFunc(x.runs, func(r keyRun) bool {
		_, found := slices.BinarySearch(r.hashes, h)
		return found
	})
}

// A replyTable finds the replies that an identity has stored. Only the actor may use it.
type replyTable struct {
	client    *storeClient
	retention time.Duration // zero unless the kind uses Deduplicate
	empty     bool          // nothing was stored when the activation started
	keys      keyIndex
}

// find returns the unexpired reply that is stored under key, or the zero Reply. A derived key can
// outlast the kind's retention, and with it the time for which the index is known to be partial.
func (t *replyTable) find(ctx context.Context, key string, derived bool) (Reply, error) {
	now := time.Now()
	if err := t.loadKeys(ctx, now); err != nil || !t.keys.mayHave(key, now) && (!derived || t.keys.partial == 0) {
		return Reply{}, err
	}
	return t.read(ctx, key, now)
}

// read is like find, but does not consult the index.
func (t *replyTable) read(ctx context.Context, key string, now time.Time) (found Reply, err error) {
	err = t.client.call(ctx, func(ctx context.Context) (err error) {
		found, err = t.client.effects.FindReply(ctx, t.client.id, key)
		return err
	})
	if err != nil || !found.Expires.After(now) {
		return Reply{}, err
	}
	return found, nil
}

// index adds replies that are about to be stored to the index, if that has been loaded.
func (t *replyTable) index(replies []Reply) {
	for i := 0; i < len(replies) && t.keys.recent != nil; i++ {
		t.keys.add(replies[i])
	}
}

// loadKeys fills the index, unless it is already loaded.
func (t *replyTable) loadKeys(ctx context.Context, now time.Time) error {
	if t.keys.recent != nil {
		return nil
	}
	var stored []Reply
	if !t.empty {
		if err := t.client.call(ctx, func(ctx context.Context) (err error) {
			stored, err = t.client.effects.ReplyKeys(ctx, t.client.id, now, maxLoaded)
			return err
		}); err != nil {
			return err
		}
	}
	t.client.warnIfNotServed()
	t.keys.recent = make(map[uint32]int64)
	if len(stored) == maxLoaded {
		t.keys.partial, stored = now.Add(max(t.retention, generatedGrace)).UnixMilli(), nil
	}
	for _, r := range stored {
		t.keys.add(r)
	}
	return nil
}

// digest returns a 128-bit hash of data. Keys are stored as digests, so they can have any
// length and content.
func digest(data []byte) string {
	sum := sha256.Sum256(data)
	return hex.EncodeToString(sum[:16])
}
