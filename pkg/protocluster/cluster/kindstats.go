package cluster

import (
	"errors"
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/tally"
)

// KindStats counts the requests that a node has made to virtual actors of one kind.
type KindStats struct {
	Requests uint64  // completed requests
	Failures uint64  // requests that returned an error, including the actor's own
	Unknown  uint64  // failed requests whose outcome is unknown
	Latency  Latency // latency of all completed requests
}

// KindStats returns the request counts by kind since the node was created. The key ""
// collects failed requests to kinds that have never had a successful one, since those
// kinds may not exist, and all requests to kinds beyond the first 100.
func (c *Cluster) KindStats() map[string]KindStats {
	stats := make(map[string]KindStats)
	for kind, calls := range c.stats.calls.all() {
		took, _, failures, unknown := calls.counts()
		if kind != "" || took.Total() > 0 {
			stats[kind] = KindStats{Requests: took.Total(), Failures: failures, Unknown: unknown, Latency: took}
		}
	}
	return stats
}

// maxKinds limits the number of kinds counted separately, which keeps the number of
// metric series small.
const maxKinds = 100

// kindCalls counts calls by kind. The zero value is ready to use. It is safe for
// concurrent use, and takes a lock only for the first call of a kind.
type kindCalls struct {
	kinds atomic.Pointer[map[string]*callStats] // copy-on-write
	other callStats                             // reported under ""

	mu sync.Mutex // held while replacing kinds
}

// known counts a successful call that used a cached PID.
func (k *kindCalls) known(kind string, took time.Duration) { k.of(kind, true).known(took) }

// end counts a call that started at began and ends now. It takes a pointer to the error
// so that it can be deferred.
func (k *kindCalls) end(kind string, began time.Time, err *error) {
	k.of(kind, *err == nil).end(began, *err)
}

// of returns the counters for kind. A new kind gets its own counters only if the call
// succeeded and the limit has not been reached.
func (k *kindCalls) of(kind string, succeeded bool) *callStats {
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

func (k *kindCalls) add(kind string) *callStats {
	k.mu.Lock()
	defer k.mu.Unlock()
	kinds := make(map[string]*callStats)
	if before := k.kinds.Load(); before != nil {
		if s := (*before)[kind]; s != nil || len(*before) == maxKinds {
			if s == nil {
				s = &k.other
			}
			return s
		}
		maps.Copy(kinds, *before)
	}
	s := new(callStats)
	kinds[kind] = s
	k.kinds.Store(&kinds)
	return s
}

// all returns the counters by kind.
func (k *kindCalls) all() map[string]*callStats {
	all := map[string]*callStats{"": &k.other}
	if kinds := k.kinds.Load(); kinds != nil {
		maps.Copy(all, *kinds)
	}
	return all
}

// callStats counts completed calls. The zero value is ready to use. It is safe for
// concurrent use and never blocks.
type callStats struct {
	_ [64]byte // keeps the frequently written fields below off the cache line of the read-only data before them

	failures, unknown atomic.Uint64
	quick, took       tally.Durations
}

// known counts a successful call that used a cached PID. This is the common case, and a
// separate histogram is cheaper than updating an extra counter.
func (c *callStats) known(took time.Duration) { c.quick.Add(took) }

// end counts a call that started at began and ends now with err, which may be nil.
func (c *callStats) end(began time.Time, err error) {
	c.took.Add(time.Since(began))
	if err == nil {
		return
	}
	c.failures.Add(1)
	if errors.Is(err, actor.ErrUnknownOutcome) {
		c.unknown.Add(1)
	}
}

// counts returns the latency histogram and the numbers of cached, failed and
// unknown-outcome calls.
func (c *callStats) counts() (took tally.Counts, known, failures, unknown uint64) {
	quick := c.quick.Counts()
	return c.took.Counts().And(quick), quick.Total(), c.failures.Load(), c.unknown.Load()
}
