package inspect

import (
	"errors"
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/histogram"
)

// Counters holds the counts behind cluster.Stats. The zero value is ready to use.
type Counters struct {
	Retries, Hits, Misses, Activations, Displaced atomic.Uint64

	UnknownSends atomic.Uint64 // one-way messages given up because their host or their handler's save was never confirmed

	Calls KindCalls // requests; each one on the fast path also counts as a cache hit
}

// maxKinds limits the number of kinds counted separately, which keeps the number of
// metric series small.
const maxKinds = 100

// KindCalls counts calls by kind. The zero value is ready to use. It is safe for
// concurrent use, and takes a lock only for the first call of a kind.
type KindCalls struct {
	kinds atomic.Pointer[map[string]*CallStats] // copy-on-write
	other CallStats                             // reported under ""

	mu sync.Mutex // held while replacing kinds
}

// Known counts a successful call that used a cached PID.
func (k *KindCalls) Known(kind string, took time.Duration) { k.of(kind, true).Known(took) }

// End counts a call that started at began and ends now with err, which may be nil.
func (k *KindCalls) End(kind string, began time.Time, err error) {
	k.of(kind, err == nil).End(began, err)
}

// of returns the counters for kind. A new kind gets its own counters only if the call
// succeeded and the limit has not been reached.
func (k *KindCalls) of(kind string, succeeded bool) *CallStats {
	if kinds := k.kinds.Load(); kinds != nil {
		if s := (*kinds)[kind]; s != nil {
			return s
		}
		succeeded = succeeded && len(*kinds) < maxKinds
	}
	if !succeeded {
		return &k.other
	}
	return k.add(kind)
}

func (k *KindCalls) add(kind string) *CallStats {
	k.mu.Lock()
	defer k.mu.Unlock()
	kinds := make(map[string]*CallStats)
	if before := k.kinds.Load(); before != nil {
		if s := (*before)[kind]; s != nil || len(*before) == maxKinds {
			if s == nil {
				s = &k.other
			}
			return s
		}
		maps.Copy(kinds, *before)
	}
	s := new(CallStats)
	kinds[kind] = s
	k.kinds.Store(&kinds)
	return s
}

// All returns the counters by kind.
func (k *KindCalls) All() map[string]*CallStats {
	all := map[string]*CallStats{"": &k.other}
	if kinds := k.kinds.Load(); kinds != nil {
		maps.Copy(all, *kinds)
	}
	return all
}

// CallStats counts completed calls. The zero value is ready to use. It is safe for
// concurrent use and never blocks.
type CallStats struct {
	_ [64]byte // keeps the frequently written fields below off the cache line of the read-only data before them

	failures, unknown atomic.Uint64
	quick, took       histogram.Durations
}

// Known counts a successful call that used a cached PID. This is the common case, and a
// separate histogram is cheaper than updating an extra counter.
func (c *CallStats) Known(took time.Duration) { c.quick.Add(took) }

// End counts a call that started at began and ends now with err, which may be nil.
func (c *CallStats) End(began time.Time, err error) {
	c.took.Add(time.Since(began))
	if err == nil {
		return
	}
	c.failures.Add(1)
	if errors.Is(err, actor.ErrUnknownOutcome) {
		c.unknown.Add(1)
	}
}

// Counts returns the latency histogram and the numbers of cached, failed and
// unknown-outcome calls.
func (c *CallStats) Counts() (took histogram.Counts, known, failures, unknown uint64) {
	quick := c.quick.Counts()
	return c.took.Counts().And(quick), quick.Total(), c.failures.Load(), c.unknown.Load()
}
