package cluster

import (
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/tally"
)

// Stats holds a node's counters, accumulated since it was created.
type Stats struct {
	Requests    uint64  // completed requests
	Failures    uint64  // requests that returned an error, including the actor's own
	Unknown     uint64  // failed requests whose outcome is unknown
	Latency     Latency // latency of all completed requests
	Retries     uint64  // retried attempts of requests, sends and lookups
	CacheHits   uint64  // lookups served from the PID cache; a request is counted when it completes
	CacheMisses uint64
	Activations uint64 // activations started on this node
	Displaced   uint64 // activations ended because their identity moved; eventual ones may have had a duplicate until then

	// The remaining fields are set only on a member whose provider has a view store.
	Lapses      uint64        // times the lease expired, making messages to strict kinds wait
	Evictions   uint64        // times this member was removed from the cluster without having left
	Barred      time.Time     // end of the latest ban on rejoining, imposed after repeated removals; zero if never banned
	Violations  uint64        // protocol invariant violations, caused by a bug or a clock rate off by more than 1%
	StoreErrors uint64        // failed calls to the store
	StoreWrites uint64        // writes to the store by this member
	StoreAge    time.Duration // time since the store was last seen to hold the view; negative if never
	StoreOut    time.Time     // when the store stopped responding; zero if it is responding
	Lease       time.Duration // time left on the lease; 0 if there is none
}

// Latency is a histogram of durations. It has these methods:
//
//	Total() uint64                    // number of samples
//	Quantile(q float64) time.Duration // approximate q-quantile; 0 if empty
//	Since(before Latency) Latency     // samples added since an earlier snapshot
//	And(more Latency) Latency         // sum of two histograms
type Latency = tally.Counts

type counters struct {
	retries, hits, misses, activations, displaced atomic.Uint64

	calls kindCalls // requests; each one on the fast path also counts as a cache hit
}

// Stats returns a snapshot of the node's counters.
func (c *Cluster) Stats() Stats {
	s := &c.stats
	stats := Stats{
		Retries: s.retries.Load(), CacheHits: s.hits.Load(), CacheMisses: s.misses.Load(),
		Activations: s.activations.Load(), Displaced: s.displaced.Load(),
	}
	for _, calls := range s.calls.all() {
		took, known, failures, unknown := calls.counts()
		stats.Requests += took.Total()
		stats.Failures += failures
		stats.Unknown += unknown
		stats.Latency = stats.Latency.And(took)
		stats.CacheHits += known
	}
	if n := c.node.Load(); n != nil {
		n.strict.count(&stats)
	}
	return stats
}
