package takeover

import (
	"time"

	"github.com/protocluster/workshop/internal/trace"
)

// Serving returns the steps at which each member starts and stops serving, and the step at which the run ended.
func (r *Run) Serving() (changes map[string][]time.Duration, end time.Duration) {
	changes = map[string][]time.Duration{}
	for _, e := range r.entries {
		if e.event.Kind == trace.Start || e.event.Kind == trace.Stop {
			changes[e.event.Lane] = append(changes[e.event.Lane], e.event.At/step)
		}
	}
	return changes, r.now / step
}
