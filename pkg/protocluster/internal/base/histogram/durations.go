// Package histogram implements a latency histogram.
package histogram

import (
	"math"
	"math/bits"
	"sync/atomic"
	"time"
)

// Buckets is the number of buckets in a histogram.
const Buckets = 54

// longest is the lower bound of the last bucket in microseconds, about 67 seconds. That
// bucket has no upper bound.
const longest = 1 << 26

// Durations is a histogram with two buckets per power of two. The zero value is empty. It
// is safe for concurrent use and never blocks.
type Durations struct{ counts [Buckets]atomic.Uint64 }

// Add records a duration. A negative duration counts as zero.
func (d *Durations) Add(took time.Duration) { d.counts[bucket(took)].Add(1) }

// bucket returns 0 for durations below a microsecond, and otherwise the i for which the
// duration is at least 2^((i-1)/2) µs and less than 2^(i/2) µs. That is the bit length of
// its square.
func bucket(took time.Duration) int {
	us := uint64(min(max(took.Microseconds(), 0), longest))
	return bits.Len64(us * us)
}

// Counts returns a snapshot of the histogram.
func (d *Durations) Counts() Counts {
	var c Counts
	for i := range d.counts {
		c[i] = d.counts[i].Load()
	}
	return c
}

// Counts holds the number of samples in each bucket.
type Counts [Buckets]uint64

// Total returns the number of samples.
func (c Counts) Total() (n uint64) {
	for _, count := range c {
		n += count
	}
	return n
}

// Since returns the samples added since the earlier snapshot before.
func (c Counts) Since(before Counts) Counts {
	for i := range c {
		c[i] -= min(c[i], before[i])
	}
	return c
}

// And returns the sum of c and more.
func (c Counts) And(more Counts) Counts {
	for i := range c {
		c[i] += more[i]
	}
	return c
}

// Quantile returns the q-quantile, accurate to about 20%, or 0 if there are no samples.
func (c Counts) Quantile(q float64) time.Duration {
	rank := q * float64(c.Total())
	for i, count := range c {
		if rank > float64(count) || count == 0 {
			rank -= float64(count)
			continue
		}
		low, high := bound(i), bound(i+1)
		return time.Duration((low + (high-low)*rank/float64(count)) * float64(time.Microsecond))
	}
	return 0
}

// bound returns the lower bound of bucket i in microseconds.
func bound(i int) float64 {
	if i == 0 {
		return 0
	}
	return math.Exp2(float64(i-1) / 2)
}
