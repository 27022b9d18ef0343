package histogram_test

import (
	"slices"
	"testing"
	"time"

	"github.com/protocluster/workshop/internal/soak"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/histogram"
)

func TestDurations_QuantilesAreCloseToTheExactOnes(t *testing.T) {
	random := soak.Rand(t)
	var d histogram.Durations
	var all []time.Duration
	for range 10_000 {
		took := time.Duration(random.ExpFloat64() * float64(5*time.Millisecond))
		all = append(all, took)
		d.Add(took)
	}
	slices.Sort(all)
	for _, q := range []float64{0.01, 0.5, 0.9, 0.99, 0.999} {
		got, want := d.Counts().Quantile(q), all[int(q*float64(len(all)))]
		if off := float64(got-want) / float64(want); off < -0.2 || off > 0.2 {
			t.Errorf("Quantile(%v) = %v, want within 20%% of %v", q, got, want)
		}
	}
}

func TestDurations_Edges(t *testing.T) {
	rows := []struct {
		took     time.Duration
		from, to time.Duration // allowed range of Quantile(1)
	}{
		{-time.Second, 0, time.Microsecond},
		{0, 0, time.Microsecond},
		{999 * time.Nanosecond, 0, time.Microsecond},
		{time.Microsecond, time.Microsecond, 2 * time.Microsecond},
		{time.Millisecond, 724 * time.Microsecond, 1025 * time.Microsecond},
		{time.Hour, time.Minute, 2 * time.Minute},
		{1<<63 - 1, time.Minute, 2 * time.Minute},
	}
	for _, row := range rows {
		var d histogram.Durations
		d.Add(row.took)
		if got := d.Counts().Quantile(1); got < row.from || got > row.to || d.Counts().Total() != 1 {
			t.Errorf("Quantile(1) of %v = %v of %d, want %v to %v of 1", row.took, got, d.Counts().Total(), row.from, row.to)
		}
	}
	if got := (histogram.Counts{}).Quantile(0.5); got != 0 {
		t.Errorf("Quantile of an empty histogram = %v, want 0", got)
	}
}

func TestCounts_SinceAndAnd(t *testing.T) {
	var d histogram.Durations
	d.Add(time.Millisecond)
	before := d.Counts()
	d.Add(time.Second)
	later := d.Counts().Since(before)
	if got := later.Quantile(1); later.Total() != 1 || got < 700*time.Millisecond {
		t.Errorf("Since has %d samples with maximum %v, want one of about 1s", later.Total(), got)
	}
	if got := before.And(later); got != d.Counts() {
		t.Errorf("before.And(later) = %v, want the full histogram", got)
	}
	if got := (histogram.Counts{}).Since(before).Total(); got != 0 { // as after a node restart
		t.Errorf("Since a larger snapshot has %d samples, want 0", got)
	}
}
