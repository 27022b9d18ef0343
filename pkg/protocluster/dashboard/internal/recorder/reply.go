package recorder

import (
	"fmt"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
)

// An errorCount describes the errors that a method has responded with.
type errorCount struct {
	n      uint64
	share  float32 // of the recent calls
	latest string
	at     time.Duration
}

// Send is sender middleware that counts the replies that are errors.
func (j *Journal) Send(next actor.SendFunc) actor.SendFunc {
	return func(from actor.Context, to *actor.PID, envelope actor.Envelope) {
		err, failed := envelope.Message.(error)
		if failed && to != nil && to.Equal(from.Sender()) {
			j.Failed(from, err)
		}
		next(from, to, envelope)
	}
}

// Failed implements inspect.Timers. Package state reports the errors of posted calls.
func (j *Journal) Failed(ctx actor.Context, err error) {
	if ctx.Header(grains.MessageID) == "" {
		timer{j, j.entryOf(ctx)}.Failed(ctx.Method(), ctx.Message(), err)
	}
}

// Failed implements inspect.Timer.
func (t timer) Failed(method string, message any, err error) {
	e, name := t.entry, t.journal.methodName(method, message)
	if e == nil {
		return
	}
	text := fmt.Sprintf("%.1000v", err)
	e.mu.Lock()
	defer e.mu.Unlock()
	i := e.method(name, false)
	m := &e.methods[i]
	if m.errors == nil {
		m.errors = new(errorCount)
	}
	c := m.errors
	c.n, c.share, c.latest, c.at = c.n+1, min(c.share+1.0/recent, 1), text, time.Since(t.journal.began)
}

// decay records that another call has begun.
func (c *errorCount) decay() {
	if c != nil && c.share > 1e-9 { // denormal numbers are slow
		c.share -= c.share / recent
	}
}
