package gapcount_test

import (
	"testing"

	"github.com/protocluster/workshop/internal/soak"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/journal/gapcount"
)

func TestCount_RoundTrips(t *testing.T) {
	random := soak.Rand(t)
	for range 100_000 {
		want := gapcount.Count{Events: random.Uint64N(1 << random.IntN(32)), Gaps: random.Uint64N(gapcount.MaxGaps + 1)}
		version := want.Events + want.Gaps + random.Uint64N(1<<random.IntN(40))
		r := driver.Record{Version: version, Writer: want.Writer(version)}
		if got, counted := gapcount.Read(r); !counted || got != want || r.Writer >= 1<<63 {
			t.Fatalf("Read(%+v) = %+v, %t, want %+v, true", r, got, counted, want)
		}
	}
}
