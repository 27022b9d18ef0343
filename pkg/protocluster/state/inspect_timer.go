package state

import (
	"context"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/inspect"
)

// timedSave saves c, and tells the activation's timer when the save begins and ends.
func (a *activation) timedSave(ctx context.Context, c *changes) error {
	w := &a.state
	if !w.timing.checked {
		if timers, ok := a.home.Value(inspect.TimersKey{}).(inspect.Timers); ok {
			w.timing.timer = timers.Timer(a.home)
		}
		w.timing.checked = true
	}
	if w.timing.timer == nil {
		return w.save(ctx, c)
	}
	w.timing.timer.Saving()
	defer func() {
		a.mu.Lock()
		running := a.current != nil
		a.mu.Unlock()
		w.timing.timer.Ended(w.timing.took, running && a.inTurn()) // true if the handler has called Save
	}()
	return w.save(ctx, c)
}

// timeSave reports the activation's latest save, which ended with err, for each call that has waited for it.
func (a *activation) timeSave(entries []*entry, err error) {
	w := &a.state
	if w.timing.timer == nil {
		return
	}
	for _, e := range entries {
		message := e.ctx.Message()
		if p, ok := message.(*posted); ok {
			message = p.decoded
		}
		w.timing.timer.Saved(e.ctx.Method(), message, w.timing.took, err)
	}
}

// A saveTiming connects an activation's saves with the dashboard's reporter.
type saveTiming struct {
	took    time.Duration // of the latest save
	timer   inspect.Timer // nil if the node has no reporter
	checked bool          // timer has been looked up
}
