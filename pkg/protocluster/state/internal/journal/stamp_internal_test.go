package journal

import (
	"testing"

	"github.com/protocluster/workshop/internal/soak"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
)

func TestStamp_RoundTrips(t *testing.T) {
	random := soak.Rand(t)
	for range 100_000 {
		want := Tally{eventCountKnown: true, eventCount: random.Uint64N(1 << random.IntN(32)), gapsSinceSnapshot: random.Uint64N(maxGaps + 1)}
		version := want.eventCount + want.gapsSinceSnapshot + random.Uint64N(1<<random.IntN(40))
		r := driver.Record{Version: version, Writer: want.stamp(version)}
		if count, gaps, stamped := readStamp(r); !stamped || count != want.eventCount || gaps != want.gapsSinceSnapshot || r.Writer >= 1<<63 {
			t.Fatalf("readStamp(%+v) = %d, %d, %t, want %d, %d, true", r, count, gaps, stamped, want.eventCount, want.gapsSinceSnapshot)
		}
	}
}
