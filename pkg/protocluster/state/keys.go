package state

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"hash/fnv"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/bridge"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/prefetch"
)

// A keyIndex holds up to maxRecentKeys keys in a map, and then moves them to a run, of which it keeps up
// to maxRuns. It therefore uses at most 20 MB.
const (
	maxRecentKeys = 1 << 16
	maxRuns       = 64
)

// An activation loads its stored keys if there are fewer than prefetch.Limit. Otherwise it looks up
// each new key. After busyLookups round trips, it loads them if there are fewer than maxLoaded, and
// otherwise tries again after that many round trips.
const (
	busyLookups = 16
	maxLoaded   = 100_000
)

// A keyIndex is the set of keys that an identity may have stored. It spares a request with a
// new key a read from the store. It misses keys stored by a concurrent activation, but then
// this activation cannot save anyway. Its times are Unix milliseconds.
type keyIndex struct {
	recent  map[uint32]int64 // expiry by hash of the key; nil until loaded
	pruneAt int              // size of recent at which expired keys are next removed
	runs    []keyRun         // oldest first
	partial bool             // keys may be missing; time does not change that, since a key can outlast the retention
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
		x.partial = true
		x.runs = slices.Delete(x.runs, 0, 1)
	}
	x.pruneAt = min(2*len(x.recent)+16, maxRecentKeys)
}

// has reports whether key, or one with the same hash, has been added and has not expired.
func (x *keyIndex) has(key string, now time.Time) bool {
	h := indexHash(key)
	return x.recent[h] >= now.UnixMilli() || slices.ContainsFunc(x.runs, func(r keyRun) bool {
		_, found := slices.BinarySearch(r.hashes, h)
		return found
	})
}

// A replyTable finds the replies that an identity has stored. Only the actor may use it.
type replyTable struct {
	client *storeClient
	empty  bool // nothing was stored when the activation started, and it has not looked for a key yet
	keys   keyIndex

	lookups int              // round trips since the activation started
	ahead   map[string]Reply // what the last one found for the upcoming keys, unless they have been stored since
}

// find returns the unexpired reply that is stored under key, or the zero Reply. If it has to read the
// store, it also looks up the upcoming keys, so that a batch of requests needs one round trip.
func (t *replyTable) find(ctx context.Context, key string, upcoming func() []string) (Reply, error) {
	now := time.Now()
	if err := t.loadKeys(ctx, now); err != nil || !t.mayHave(key, now) {
		return Reply{}, err
	}
	if found, ok := t.ahead[key]; ok {
		if delete(t.ahead, key); !found.Expires.After(now) {
			return Reply{}, nil
		}
		return found, nil
	}
	t.lookups++
	if t.keys.partial && t.lookups%maxLoaded == busyLookups {
		_ = t.load(ctx, now, maxLoaded) // the index stays partial after an error
	}
	return t.readAhead(ctx, key, now, slices.DeleteFunc(upcoming(), func(k string) bool { return !t.mayHave(k, now) }))
}

func (t *replyTable) mayHave(key string, now time.Time) bool {
	return t.keys.partial || t.keys.has(key, now)
}

// readAhead is like read, but concurrently reads the other keys into t.ahead. The store may batch the calls.
func (t *replyTable) readAhead(ctx context.Context, key string, now time.Time, others []string) (Reply, error) {
	defer t.client.node.System().Internal(bridge.Key{}).Yield(ctx)()
	replies, errs, detached := make([]Reply, len(others)), make([]error, len(others)), context.WithoutCancel(ctx)
	var reading sync.WaitGroup
	for i, other := range others {
		reading.Go(func() {
			errs[i] = once(detached, attemptTimeout, func(ctx context.Context) (err error) {
				replies[i], err = t.client.effects.FindReply(ctx, t.client.id, other)
				return err
			})
		})
	}
	found, err := t.read(ctx, key, now)
	reading.Wait()
	t.ahead = make(map[string]Reply, len(others))
	for i, other := range others {
		if errs[i] == nil { // otherwise its request reads it again
			t.ahead[other] = replies[i]
		}
	}
	return found, err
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
		delete(t.ahead, replies[i].Key)
	}
}

// loadKeys fills the index, unless it is already loaded.
func (t *replyTable) loadKeys(ctx context.Context, now time.Time) error {
	if t.keys.recent != nil {
		return nil
	}
	return t.load(ctx, now, prefetch.Limit)
}

// load adds the stored keys to the index, or marks it as partial if there are limit or more.
func (t *replyTable) load(ctx context.Context, now time.Time, limit int) error {
	var stored []Reply
	if !t.empty {
		if err := t.client.call(ctx, func(ctx context.Context) (err error) {
			stored, err = t.client.effects.ReplyKeys(ctx, t.client.id, now, limit)
			return err
		}); err != nil {
			return err
		}
	}
	if t.keys.recent == nil {
		t.client.warnIfNotServed()
		t.keys.recent, t.empty = make(map[uint32]int64), false
	}
	t.keys.partial = len(stored) == limit
	if t.keys.partial {
		return nil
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
