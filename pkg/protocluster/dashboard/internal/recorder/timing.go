package recorder

import (
	"math/bits"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/dashboardpb"
)

// Slow is the time from which a call, or a part of one, counts as slow.
const Slow = 100 * time.Millisecond

// recent is the number of samples that dominate a mean.
const recent = 8

// A timing summarizes the time that the calls of a method spend in one part, in seconds.
type timing struct {
	mean, longest, latest float32
	slow                  float32 // the latest slow sample
	slowAt                time.Duration
	slowOnes              uint16 // a bit for each of the last samples, set if it was slow; the lowest is the latest
}

// add records the nth sample, which ended at now. Older samples lose weight exponentially, so that a
// slowdown shows after any number of fast calls.
func (t *timing) add(d time.Duration, n uint64, now time.Duration) {
	t.mean -= t.mean / float32(min(n, recent))
	if t.mean < 1e-9 {
		t.mean = 0 // denormal numbers are slow
	}
	t.latest, t.slowOnes = 0, t.slowOnes<<1
	t.extend(d, n, now)
}

// extend adds d to the latest sample, which is the nth.
func (t *timing) extend(d time.Duration, n uint64, now time.Duration) {
	t.latest += seconds(d)
	t.mean += seconds(d) / float32(min(n, recent))
	t.longest = max(t.longest, t.latest)
	if t.latest >= seconds(Slow) {
		t.slow, t.slowAt, t.slowOnes = t.latest, now, t.slowOnes|1
	}
}

// recovered reports whether enough fast samples have followed the latest slow one. After a single
// slow sample, one is enough.
func (t *timing) recovered() bool {
	fast := bits.TrailingZeros16(t.slowOnes)
	return fast >= recent || fast > 0 && bits.OnesCount16(t.slowOnes) == 1
}

func (t *timing) snapshot(now time.Duration) *dashboardpb.Timing {
	s := &dashboardpb.Timing{Recent: nanoseconds(t.mean), Longest: nanoseconds(t.longest), Latest: nanoseconds(t.latest)}
	if t.slow > 0 {
		s.Slow, s.SlowAge, s.Recovered = nanoseconds(t.slow), int64(now-t.slowAt), t.recovered()
	}
	return s
}

func seconds(d time.Duration) float32 { return float32(d) / float32(time.Second) }

func duration(seconds float32) time.Duration {
	return time.Duration(float64(seconds) * float64(time.Second)).Round(time.Microsecond)
}

func nanoseconds(seconds float32) int64 { return int64(duration(seconds)) }
