package recorder

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
)

// Rates measures for the given period, and returns the messages per second of each
// activation that handled any. It omits activations that end during the period, and
// returns nil if ctx is done first.
func (j *Journal) Rates(ctx context.Context, period time.Duration) map[cluster.Identity]float64 {
	before := make(map[*entry]uint64)
	for _, e := range j.entries() {
		before[e] = e.count()
	}
	if !background.Sleep(ctx, period) {
		return nil
	}
	rates := make(map[cluster.Identity]float64)
	for _, e := range j.entries() {
		if n := e.count() - before[e]; n > 0 {
			rates[e.id] = float64(n) / period.Seconds()
		}
	}
	return rates
}

func (j *Journal) entries() []*entry {
	j.mu.Lock()
	defer j.mu.Unlock()
	return slices.Collect(maps.Values(j.active))
}

func (e *entry) count() uint64 {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.handled
}
