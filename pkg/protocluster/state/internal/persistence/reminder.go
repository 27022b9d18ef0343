package persistence

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/statepb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/commit"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/dedupe"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/outbox"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/reminder"
)

// This file sets, cancels and handles reminders, which are timers in the store. The scheduler (package reminder) sends one to its
// grain when it is due, and repeats it until the grain replies. A scheduled call (schedule.go) is stored as a reminder with a reserved
// name.
//
// The first save of a reminder's changes completes the reminder, so that nothing repeats them. If it has further steps, it continues as
// a posted message (posted.go): that save stores a placeholder, which is parked unless the last step deletes it.

// Remind implements state.Remind.
func Remind(ctx context.Context, name string, at time.Time, every time.Duration, eachMissed bool) {
	a := lockPendingChanges(ctx, "Remind")
	if a == nil {
		return
	}
	defer a.pendingMu.Unlock()
	if reminder.IsSchedule(name) {
		a.runner.invalidateStep(fmt.Errorf("the reminder name %.50q is reserved for scheduled calls; put your own prefix before it", name))
		return
	}
	if err := reminder.Validate(name, at, every); err != nil {
		a.runner.invalidateStep(err)
		return
	}
	r := a.newReminder(name, a.orNow(a.storedTime(at)), every.Truncate(time.Millisecond))
	r.Each = eachMissed
	a.setReminder(ctx, r)
}

// setReminder adds r to the pending changes. If the *actor.Started handler sets it, a stored reminder with the same interval continues
// instead.
func (a *activation) setReminder(ctx context.Context, r driver.Reminder) {
	s, pending := a.runner.currentStep(), &a.workingCopy.pending
	if !s.starting() || r.Every == 0 || a.saver.version == 0 || pending.erase {
		a.workingCopy.setReminder(r)
		return
	}

	stored, err := reminder.Find(s.readContext(ctx), &a.client, r.Name)
	_, hasUnsavedChange := a.unsavedRows(pending, r.Name)
	switch {
	case err != nil:
		a.replier.failAndStop(err)
	case hasUnsavedChange, stored.Every != r.Every:
		a.workingCopy.setReminder(r)
	case stored.Each != r.Each:
		stored.Each = r.Each
		a.workingCopy.setReminder(stored)
	}
}

// storedTime returns the form in which to store a time that a handler has named.
func (a *activation) storedTime(at time.Time) time.Time {
	return inspect.Of(a.client.Node()).Adjust(at).Truncate(time.Millisecond)
}

func (a *activation) orNow(at time.Time) time.Time {
	if at.IsZero() {
		return a.client.Now().Truncate(time.Millisecond)
	}
	return at
}

// Forget implements state.Forget.
func Forget(ctx context.Context, name string) {
	if a := lockPendingChanges(ctx, "Forget"); a != nil {
		defer a.pendingMu.Unlock()
		if !reminder.IsSchedule(name) { // only Unschedule may cancel the reminder of a schedule
			a.workingCopy.setReminder(a.newReminder(name, time.Time{}, 0))
		}
	}
}

// newReminder returns a reminder that is about to be saved. If at is zero, it cancels the one with that name.
func (i *activationInfo) newReminder(name string, at time.Time, every time.Duration) driver.Reminder {
	if !at.IsZero() {
		i.warnIfNotServed()
		i.schedulers.Wake(&i.client)
	}
	return reminder.New(i.client.ID(), name, at, every)
}

// deferDueReminders removes from the pending changes, and returns, each reminder that the *actor.Started handler has set while a
// stored reminder of that name is due. The stored reminder may be what activated the actor. If the handler replaced it
// on every activation, it would never fire.
func (a *activation) deferDueReminders(ctx context.Context) (deferred []driver.Reminder, err error) {
	if a.saver.version == 0 || a.workingCopy.pending.erase {
		return nil, nil // no reminders are stored
	}
	kept := slices.DeleteFunc(lastOfEach(a.workingCopy.pending.reminders.All, reminderName), func(r reminder.Rows) bool {
		cancels := r.At.IsZero()
		postsCalls := reminder.IsSchedule(r.Name) && !a.savesManually // schedules.setOnStart protects those
		if cancels || postsCalls || err != nil {
			return false
		}
		var stored driver.Reminder
		stored, err = reminder.Find(ctx, &a.client, r.Name)
		due := !stored.At.IsZero() && stored.At.Sub(a.client.Now()) < reminder.Lookahead // its scheduler may already be sending it
		replacesDue := due && stored.Serial != r.Serial
		if replacesDue {
			deferred = append(deferred, r.Reminder)
		}
		return replacesDue
	})
	a.workingCopy.pending.reminders = reminder.Changes{All: kept}
	return deferred, err
}

// handleReminder passes a reminder to the handler, unless it is a repeat or has been canceled. r is nil, unless the reminder is
// returning from the stash.
func (a *activation) handleReminder(ctx actor.Context, m *statepb.Reminder, r *trackedMessage, next actor.ReceiveFunc) {
	call, scheduled := grains.ParseScheduledCall(m.GetName())
	if e := ctx.Envelope(); e.Meta != nil && !e.Meta.Deadline.IsZero() {
		actor.Internal(hooks.Key{}).HandleNext(ctx, []actor.Envelope{withoutDeadline(ctx, m)})
		return
	}

	key := "\xff" + m.GetId() // the prefix keeps it apart from idempotency keys, which are valid UTF-8
	if ctx.Sender() == nil {
		return
	}
	if r == nil && a.replier.answerIfRepeatedReminder(ctx, key, m) {
		return
	}
	if !a.runner.flush() { // an unsaved step may have canceled the reminder, so save before looking it up
		ctx.System().Internal(hooks.Key{}).Refuse(ctx.Self(), ctx.Envelope(), actor.ErrStopped)
		return
	}

	var stored driver.Reminder
	var err error
	switch {
	case r != nil && r.hasPlaceholder(): // so the reminder itself is no longer stored
		if r.posted.Erased() {
			next = func(actor.Context) {}
		}
	case scheduled && !a.savesManually:
		next, err = a.schedules.handlerForDue(ctx, m)
	default:
		stored, err = a.findDueReminder(ctx, m, call.Method)
		if scheduled {
			next = a.callDirectly(call, stored.At, next)
		}
	}

	switch {
	case r == nil && err != nil:
		ctx.System().Send(ctx.Sender(), err)
		return
	case r == nil:
		r = a.newTrackedMessage(ctx, commit.Reminder)
		r.noCallerWaits = true
		ctx = a.replier.register(r, key)
	case err != nil:
		next = func(ctx actor.Context) { ctx.Respond(err) }
	}

	if !scheduled && !a.savesManually {
		r.dueReminder = &dueReminder{Reminder: stored, upToDate: true}
	}
	a.runner.handle(ctx.WithMessage(a.reminderMessage(m)), r, next)
}

// A dueReminder is the stored reminder that a request handles.
type dueReminder struct {
	driver.Reminder

	upToDate bool // no other step can have replaced it since it was read
}

// attempt returns the posted message that the step belongs to, or nil. It creates one for a reminder for which plan needs a placeholder.
func (sf *stepFinisher) attempt(plan commit.Plan) *outbox.Attempt {
	s := sf.step
	if s.posted == nil && plan.Store == commit.InProgress {
		return outbox.AttemptOfReminder(sf.client.ID(), s.reminder())
	}
	return s.posted
}

// continueAsPosted records that the reminder r has the placeholder of p from now on.
func (rp *replier) continueAsPosted(r *trackedMessage, p *outbox.Attempt) {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	r.posted = p
}

// hasPlaceholder reports whether r is a reminder that has saved changes before its last step.
func (r *trackedMessage) hasPlaceholder() bool {
	return r.arrival == commit.Reminder && r.posted != nil
}

// limitForwardedReminder makes r fail if it has a placeholder, and the actor to which it is forwarded doesn't answer. The scheduler
// can't notice that, because the reminder is completed.
func (rp *replier) limitForwardedReminder(r *trackedMessage) {
	if !r.hasPlaceholder() {
		return
	}
	rp.mu.Lock()
	defer rp.mu.Unlock()
	if r.Forwarded() && r.forwardTimeout == nil {
		proxy := actor.FutureOf(r.sender)
		r.forwardTimeout = time.AfterFunc(time.Minute, func() { proxy.Complete(dedupe.ErrNoReply()) })
	}
}

// completeReminder adds to c the change that completes the step's reminder, if plan saves the reminder's first changes.
// The scheduler completes a reminder without changes, which spares a save.
func (sf *stepFinisher) completeReminder(plan commit.Plan, c *changes) {
	s, due := sf.step, sf.step.dueReminder
	if due == nil {
		return
	}
	upToDate := due.upToDate
	due.upToDate = false
	if savesChanges := plan.KeepChanges && sf.facts.Changed; !savesChanges || due.At.IsZero() || s.posted != nil {
		return
	}

	if _, replaced := sf.schedules.unsavedRows(c, due.Name); replaced || c.erase {
		return
	}
	if !upToDate {
		stored, err := reminder.Find(s.ctx, &sf.client, due.Name)
		if err != nil {
			sf.replier.failAndStop(err)
		}
		if stored.Serial != due.Serial || !stored.At.Equal(due.At) {
			return
		}
	}

	// The new serial makes the scheduler's own update of the old reminder have no effect.
	next := reminder.New(due.ID, due.Name, reminder.Next(due.Reminder, sf.client.Now()).At, due.Every)
	next.Each = due.Each
	c.reminders.Add(reminder.Rows{Reminder: next})
}

// withoutDeadline returns the envelope with which to handle the reminder m again. Its deadline limits how long the scheduler
// waits for one attempt, and must not limit the work.
func withoutDeadline(ctx actor.Context, m *statepb.Reminder) actor.Envelope {
	e := ctx.Envelope()
	e.Meta = &actor.Meta{Header: e.Meta.Header}
	if call, scheduled := grains.ParseScheduledCall(m.GetName()); scheduled {
		e.Meta = &actor.Meta{Method: call.Method, Header: map[string]string{grains.MessageID: m.GetId()}}
	}
	// If the deadline has passed in a long mailbox, the next attempt would be as late, so run this one with a proxy sender.
	if scheduler := e.Sender; scheduler != nil && background.PastDeadline(ctx) {
		system := ctx.System()
		e.Sender = system.Internal(hooks.Key{}).WithProxySender(ctx, func(reply any) { _ = system.TrySend(scheduler, reply) }).Sender()
	}
	return e
}

// findDueReminder returns the stored reminder that m is about, or the reason that it must not run now. The argument method
// names the method that the reminder calls, if any, in case an operator has paused it.
func (a *activation) findDueReminder(ctx actor.Context, m *statepb.Reminder, method string) (driver.Reminder, error) {
	var paused bool
	stored, err := reminder.Find(ctx, &a.client, m.GetName())
	if err == nil {
		paused, err = a.inbox.Paused(ctx, method)
	}
	overlaps := stored.Every > 0 && a.inbox.RunsReminder(stored.Name)
	return stored, checkDue(m, stored, paused || overlaps, err)
}

// checkDue returns the reason that m must not run now, given the result of looking it up and whether it has to wait. The
// scheduler reads ahead, so the reminder may have been replaced since.
func checkDue(m *statepb.Reminder, stored driver.Reminder, waits bool, lookup error) error {
	switch {
	case lookup != nil:
		return fmt.Errorf("state: look up reminder: %w", lookup)
	case stored.At.IsZero(), reminder.OccurrenceID(stored) != m.GetId():
		return reminder.ErrOutdated
	case waits:
		return reminder.ErrWaiting
	}
	return nil
}

// answerIfRepeatedReminder reports whether m is in progress or completed. If so, the sender receives the
// result of the earlier attempt. A reminder that was forwarded and not answered runs again.
func (rp *replier) answerIfRepeatedReminder(ctx actor.Context, key string, m *statepb.Reminder) bool {
	rp.mu.Lock()
	first := rp.messages.byKey[key]
	completed := rp.messages.completed.Has(m)
	if first != nil && first.Forwarded() && !first.hasOpenSteps() {
		rp.messages.remove(first)
		first = nil
	}
	rp.mu.Unlock()
	switch {
	case completed:
		ctx.System().Send(ctx.Sender(), &statepb.Done{})
	case first != nil:
		rp.addRepeat(first, ctx)
	}
	return completed || first != nil
}

// reminder returns the message of r if it is a reminder or a scheduled call, and otherwise nil.
func (r *trackedMessage) reminder() *statepb.Reminder {
	if r.arrival != commit.Reminder {
		return nil
	}
	return r.ctx.Message().(*statepb.Reminder)
}

// reminderCompletedBy returns the reminder that the given outcome of r completes, or nil.
func (r *trackedMessage) reminderCompletedBy(outcome commit.Outcome) *statepb.Reminder {
	if outcome == commit.Done || outcome == commit.Drop {
		return r.reminder()
	}
	return nil
}
