package state

import (
	"errors"
	"fmt"
	"maps"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/bridge"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/grains"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/statepb"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/commit"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/schedule"
)

// errOutdated is the reply to a reminder that is no longer stored. It is part of the wire protocol,
// which identifies a sentinel error by its type and text.
var errOutdated = errors.New("state: reminder was canceled or replaced")

// errWaiting is the reply to a reminder that is paused, or whose schedule's last call is unfinished. It too is part of
// the wire protocol.
var errWaiting = errors.New("state: reminder is waiting for an earlier call, or for the end of a pause")

// An alarm passes an activation's reminders and scheduled calls to its handler. Only the actor uses it.
type alarm struct {
	*instance

	steps   *runner
	replies *replier
	planner *planner
}

// remind passes a reminder to the handler, unless it is a repeat or has been canceled. If the handler
// has stashed it, r is its request.
func (al *alarm) remind(ctx actor.Context, m *statepb.Reminder, r *request, next actor.ReceiveFunc) {
	call, scheduled := grains.ParseScheduledCall(m.GetName())
	if e := ctx.Envelope(); e.Meta != nil && !e.Meta.Deadline.IsZero() {
		// The deadline limits how long the scheduler waits for one attempt. It must not limit
		// the work, so handle the message again without it.
		e.Meta = &actor.Meta{Header: e.Meta.Header}
		if scheduled {
			e.Meta = &actor.Meta{Method: call.Method, Header: map[string]string{grains.MessageID: m.GetId()}}
		}
		if scheduler := e.Sender; scheduler != nil && gaveUp(ctx) { // it waited in a long mailbox, as the next attempt would
			system := ctx.System()
			e.Sender = system.Internal(bridge.Key{}).Relay(ctx, func(reply any) { _ = system.TrySend(scheduler, reply) }).Sender()
		}
		ctx.HandleNext([]actor.Envelope{e})
		return
	}
	key := "\xff" + m.GetId() // no idempotency key has that byte
	if ctx.Sender() == nil {
		return
	}
	if r == nil && al.replies.repeatsReminder(ctx, key, m) {
		return
	}
	if !al.steps.flush() { // the batch may cancel the reminder
		ctx.System().Internal(bridge.Key{}).Refuse(ctx.Self(), ctx.Envelope(), actor.ErrStopped)
		return
	}
	planned := scheduled && al.continuesSchedules
	stored, err := al.confirm(ctx, m, call.Method, planned)
	if r == nil && err != nil {
		ctx.System().Send(ctx.Sender(), err)
		return
	}
	if r == nil {
		r = al.newRequest(ctx, commit.Reminder)
		ctx = al.replies.register(r, key)
	}
	switch {
	case err != nil:
		next = func(ctx actor.Context) { ctx.Respond(err) }
	case planned:
		next = func(actor.Context) { al.planner.tick(stored) }
	case scheduled:
		ctx, next = withScheduledFor(ctx, stored.At), al.callScheduled(call, next)
		r.occurrence, r.schedule = &stored.Appointment, &stored
	}
	al.steps.handle(ctx.WithMessage(&Reminder{Name: m.GetName(), ID: m.GetId(), At: time.UnixMilli(m.GetDueMs()),
		Every: time.Duration(m.GetEveryMs()) * time.Millisecond, EachMissed: m.GetEach()}), r, next)
}

// confirm returns the stored reminder that m is about, or the reason that it must not run now. The scheduler reads ahead,
// so m may be stale.
func (al *alarm) confirm(ctx actor.Context, m *statepb.Reminder, method string, planned bool) (stored booking, err error) {
	var waits bool
	if planned { // a pause applies to its call
		stored, err = al.planner.find(ctx, &changes{}, m.GetName())
		waits = stored.state().Call != schedule.Finished
	} else if stored.Appointment, err = al.client.findReminder(ctx, m.GetName()); err == nil {
		waits, err = al.client.paused(ctx, method)
	}
	switch {
	case err != nil:
		return stored, fmt.Errorf("state: look up reminder: %w", err)
	case stored.At.IsZero(), stored.occurrenceID() != m.GetId():
		return stored, errOutdated
	case waits:
		return stored, errWaiting
	case planned:
		return stored, stored.check(time.Now())
	}
	return stored, nil
}

// callScheduled returns a handler that passes the request of call to next.
func (al *alarm) callScheduled(call grains.ScheduledCall, next actor.ReceiveFunc) actor.ReceiveFunc {
	return func(ctx actor.Context) {
		request, err := al.client.types.Decode(call.Type, call.Data)
		if err != nil {
			ctx.Respond(err)
			return
		}
		next(ctx.WithMessage(request))
	}
}

// repeatsReminder reports whether m is in progress or completed. If so, the sender receives the
// result of the earlier attempt. A reminder that was forwarded and not answered runs again.
func (rp *replier) repeatsReminder(ctx actor.Context, key string, m *statepb.Reminder) bool {
	rp.mu.Lock()
	first, completed := rp.requests.byKey[key], rp.requests.completed.has(m)
	if first != nil && first.Forwarded() && !first.working() {
		rp.requests.remove(first)
		first = nil
	}
	rp.mu.Unlock()
	switch {
	case completed:
		ctx.System().Send(ctx.Sender(), &statepb.Done{})
	case first != nil:
		rp.join(first, ctx)
	}
	return completed || first != nil
}

// completions records the most recently completed reminder of each name. The scheduler may have
// timed out before it finished, and send it again.
type completions struct {
	byName map[string]completion
	pruned time.Time // when old entries were last removed
}

type completion struct {
	id string
	at time.Time
}

func (c *completions) has(m *statepb.Reminder) bool {
	last, ok := c.byName[m.GetName()]
	return ok && last.id == m.GetId()
}

func (c *completions) add(m *statepb.Reminder) {
	now := time.Now()
	if c.byName == nil {
		c.byName = make(map[string]completion)
	}
	if now.Sub(c.pruned) > maxRetryDelay {
		c.pruned = now
		maps.DeleteFunc(c.byName, func(_ string, last completion) bool { return now.Sub(last.at) > 2*maxRetryDelay })
	}
	c.byName[m.GetName()] = completion{m.GetId(), now}
}
