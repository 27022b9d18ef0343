package state

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/bridge"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/statepb"
)

// A delivery is a reminder whose handler or continuations are still running.
type delivery struct {
	name, id string
	caller   *actor.PID    // sender of the first attempt, to which the handler responds
	latest   actor.Context // most recent attempt, which receives the result

	// Guarded by activation.mu.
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

// remind passes a reminder to the handler, unless it is a duplicate or has been canceled.
func (a *activation) remind(ctx actor.Context, m *statepb.Reminder, next actor.ReceiveFunc) {
	if e := ctx.Envelope(); e.Meta != nil && !e.Meta.Deadline.IsZero() {
		// The deadline limits how long the scheduler waits for one attempt. It must not limit
		// the work, so handle the message again without it.
		e.Meta = &actor.Meta{Header: e.Meta.Header}
		ctx.HandleNext([]actor.Envelope{e})
		return
	}
	if i := slices.IndexFunc(a.deliveries, func(d *delivery) bool { return d.id == m.GetId() }); i >= 0 {
		a.deliveries[i].latest = ctx
		return
	}
	if c, ok := a.completed[m.GetName()]; ok && c.id == m.GetId() {
		ctx.Respond(&statepb.Done{})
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
	d := &delivery{name: m.GetName(), id: m.GetId(), caller: ctx.Sender(), latest: ctx}
	a.currentRequest().delivery = d
	a.mu.Lock()
	a.deliveries = append(a.deliveries, d)
	a.mu.Unlock()
	a.handle(ctx.WithMessage(&Reminder{Name: m.GetName(), ID: m.GetId(), At: time.UnixMilli(m.GetDueMs()),
		Every: time.Duration(m.GetEveryMs()) * time.Millisecond, EachMissed: m.GetEach()}), next)
}

// interceptReminderReply records a handler's reply to a reminder, and reports whether it
// consumed the message. The scheduler gets its reply only when all the work is done.
func (a *activation) interceptReminderReply(caller, to *actor.PID, message any) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, d := range a.deliveries {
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

// endDelivery stops intercepting replies for d.
func (a *activation) endDelivery(d *delivery) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.deliveries = slices.DeleteFunc(a.deliveries, func(other *delivery) bool { return other == d })
}

// complete reports the result of d to the scheduler, after its last step has been saved.
func (a *activation) complete(d *delivery) {
	a.endDelivery(d)
	switch {
	case d.err != nil:
		d.latest.Respond(d.err)
	case !d.forwarded:
		now := time.Now()
		if a.completed == nil {
			a.completed = make(map[string]completion)
		}
		if now.Sub(a.pruned) > maxRetryDelay {
			a.pruned = now
			maps.DeleteFunc(a.completed, func(_ string, c completion) bool { return now.Sub(c.at) > 2*maxRetryDelay })
		}
		a.completed[d.name] = completion{d.id, now}
		d.latest.Respond(&statepb.Done{})
	}
}
