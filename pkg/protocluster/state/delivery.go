package state

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/bridge"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/statepb"
)

// remind passes a reminder to the handler, unless it is a duplicate or has been canceled.
func (a *activation) remind(ctx actor.Context, m *statepb.Reminder, next actor.ReceiveFunc) {
	if e := ctx.Envelope(); e.Meta != nil && !e.Meta.Deadline.IsZero() {
		// The deadline limits how long the scheduler waits for one attempt. It must not limit
		// the work, so handle the message again without it.
		e.Meta = &actor.Meta{Header: e.Meta.Header}
		ctx.HandleNext([]actor.Envelope{e})
		return
	}
	if a.deliveries.handleDuplicate(ctx, m) {
		return
	}
	if !a.flush(ctx) { // the batch may cancel the reminder
		ctx.System().Internal(bridge.Key{}).Refuse(ctx.Self(), ctx.Envelope(), actor.ErrStopped)
		return
	}
	// The scheduler reads ahead, so its copy may be stale.
	switch stored, err := a.client.findReminder(ctx, m.GetName()); {
	case err != nil:
		ctx.Respond(fmt.Errorf("state: look up reminder: %w", err))
		return
	case stored.At.IsZero() || stored.occurrenceID() != m.GetId():
		ctx.Respond(errOutdated)
		return
	}
	a.currentRequest().delivery = a.deliveries.begin(ctx, m)
	a.handle(ctx.WithMessage(&Reminder{Name: m.GetName(), ID: m.GetId(), At: time.UnixMilli(m.GetDueMs()),
		Every: time.Duration(m.GetEveryMs()) * time.Millisecond, EachMissed: m.GetEach()}), next)
}

// A deliveryTable tracks the reminders that an activation is handling or has recently completed.
// Only intercept may be called from outside the actor.
type deliveryTable struct {
	completed map[string]completion // most recently completed reminder of each name
	pruned    time.Time             // when old entries were last removed from completed

	mu     sync.Mutex
	active []*delivery // only the actor modifies it, so the actor reads it without mu
}

// A delivery is a reminder whose handler or continuations are still running.
type delivery struct {
	name, id string
	caller   *actor.PID    // sender of the first attempt, to which the handler responds
	latest   actor.Context // most recent attempt, which receives the result

	// Guarded by deliveryTable.mu.
	err       error // first error that the handler responded with
	forwarded bool  // another actor will reply instead
}

// A completion records a finished reminder. The scheduler may have timed out before it
// finished, and send it again.
type completion struct {
	id string
	at time.Time
}

// errOutdated is the reply to a reminder that is no longer stored. The scheduler recognizes
// it by its text, which is all that crosses the network.
var errOutdated = errors.New("state: reminder was canceled or replaced")

// handleDuplicate reports whether m is in progress or completed. If so, the sender receives the
// result of the earlier attempt.
func (t *deliveryTable) handleDuplicate(ctx actor.Context, m *statepb.Reminder) bool {
	if i := slices.IndexFunc(t.active, func(d *delivery) bool { return d.id == m.GetId() }); i >= 0 {
		t.active[i].latest = ctx
		return true
	}
	if c, ok := t.completed[m.GetName()]; ok && c.id == m.GetId() {
		ctx.Respond(&statepb.Done{})
		return true
	}
	return false
}

// begin starts the delivery of m, and intercepts the replies to it from now on.
func (t *deliveryTable) begin(ctx actor.Context, m *statepb.Reminder) *delivery {
	d := &delivery{name: m.GetName(), id: m.GetId(), caller: ctx.Sender(), latest: ctx}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.active = append(t.active, d)
	return d
}

// intercept records a handler's reply to a reminder, and reports whether it
// consumed the message. The scheduler gets its reply only when all the work is done.
func (t *deliveryTable) intercept(caller, to *actor.PID, message any) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, d := range t.active {
		switch {
		case !caller.Equal(d.caller):
		case !caller.Equal(to):
			d.forwarded = true
			return false
		default:
			if err, ok := message.(error); ok && d.err == nil {
				d.err = err
			}
			return true
		}
	}
	return false
}

// end stops intercepting replies for d.
func (t *deliveryTable) end(d *delivery) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.active = slices.DeleteFunc(t.active, func(other *delivery) bool { return other == d })
}

// complete reports the result of d to the scheduler, after its last step has been saved.
func (t *deliveryTable) complete(d *delivery) {
	t.end(d)
	switch {
	case d.err != nil:
		d.latest.Respond(d.err)
	case !d.forwarded:
		now := time.Now()
		if t.completed == nil {
			t.completed = make(map[string]completion)
		}
		if now.Sub(t.pruned) > maxRetryDelay {
			t.pruned = now
			maps.DeleteFunc(t.completed, func(_ string, c completion) bool { return now.Sub(c.at) > 2*maxRetryDelay })
		}
		t.completed[d.name] = completion{d.id, now}
		d.latest.Respond(&statepb.Done{})
	}
}
