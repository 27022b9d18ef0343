// Package patience detects slow operations with one shared timer instead of a timer for
// each operation.
package patience

import (
	"context"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/background"
)

// Most is the longest time before a value is reported. The shortest is half of that.
const Most = 100 * time.Millisecond

// Patience reports values of type V after a delay. Create one with New. It is safe for
// concurrent use and never blocks.
type Patience[V any] struct {
	tasks *background.Tasks
	over  func(those []V)

	mu         sync.Mutex
	young, old []V
	awake      bool // the timer task is running
}

// New returns a detector that calls over with the values whose delay has passed, whether
// or not their operations have finished. The calls come from a single task, which runs
// only while values are pending.
func New[V any](tasks *background.Tasks, over func(those []V)) *Patience[V] {
	return &Patience[V]{tasks: tasks, over: over}
}

// With starts the delay for v. If the tasks have been stopped, v is never reported.
func (p *Patience[V]) With(v V) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.awake && p.tasks.Go("patience", p.run) == nil {
		return
	}
	p.awake = true
	p.young = append(p.young, v)
}

func (p *Patience[V]) run(ctx context.Context) {
	ticks := time.NewTicker(Most / 2)
	defer ticks.Stop()
	for more := true; more; {
		select {
		case <-ticks.C:
		case <-ctx.Done():
			return
		}
		var those []V
		if those, more = p.turn(); len(those) > 0 {
			p.over(those)
		}
	}
}

// turn advances by one generation. It returns the expired values, and whether any remain.
func (p *Patience[V]) turn() (those []V, more bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	those, p.old, p.young = p.old, p.young, nil
	p.awake = len(p.old) > 0
	return those, p.awake
}
