package activation

import (
	"context"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/background"
)

// This file detects slow operations with one shared timer instead of a timer for
// each operation.

// MaxStartDelay is the longest time before a slow start is reported. The shortest is half of that.
const MaxStartDelay = 100 * time.Millisecond

// A slowDetector reports values of type V after a delay. Create one with newSlowDetector. It is safe for
// concurrent use and never blocks.
type slowDetector[V any] struct {
	tasks  *background.Tasks
	report func(expired []V)

	mu         sync.Mutex
	young, old []V
	running    bool // the timer task is running
}

// newSlowDetector returns a detector that calls report with the values whose delay has passed, whether
// or not their operations have finished. The calls come from a single task, which runs
// only while values are pending.
func newSlowDetector[V any](tasks *background.Tasks, report func(expired []V)) *slowDetector[V] {
	return &slowDetector[V]{tasks: tasks, report: report}
}

// Watch starts the delay for v. If the tasks have been stopped, v is never reported.
func (p *slowDetector[V]) Watch(v V) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.running && p.tasks.Go("slowop", p.run) == nil {
		return
	}
	p.running = true
	p.young = append(p.young, v)
}

func (p *slowDetector[V]) run(ctx context.Context) {
	ticks := time.NewTicker(MaxStartDelay / 2)
	defer ticks.Stop()
	for more := true; more; {
		select {
		case <-ticks.C:
		case <-ctx.Done():
			return
		}
		var expired []V
		if expired, more = p.turn(); len(expired) > 0 {
			p.report(expired)
		}
	}
}

// turn advances by one generation. It returns the expired values, and whether any remain.
func (p *slowDetector[V]) turn() (expired []V, more bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	expired, p.old, p.young = p.old, p.young, nil
	p.running = len(p.old) > 0
	return expired, p.running
}
