package persistence

import (
	"fmt"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/statepb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/commit"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/outbox"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/reminder"
)

// This file handles a reminder that is due. Its scheduler (package reminder) sends it to the grain as a request, and repeats that request
// until the grain replies. The reminder then ends in one of three ways:
//
//   - Its handler changes nothing. The grain replies, and the scheduler completes the reminder: it deletes the row, or advances it to the
//     next occurrence.
//   - Its handler changes something. The same save completes the reminder, so that a lost reply can't repeat the changes.
//   - It saves changes, but has further steps. That first save completes it too, and also stores a placeholder, with which it continues
//     like a posted message. The last step deletes the placeholder. After a crash, the placeholder is parked: it waits for an operator.
//
// The last two don't apply to a Manual kind, whose reminders only the scheduler completes. In this file, due is the scheduler's message.

// handleReminder passes a reminder to the handler, unless it is a repeat or has been canceled. The argument msg is nil, unless the
// handler has stashed the reminder earlier, and it is now returning.
func (a *activation) handleReminder(ctx actor.Context, due *statepb.Reminder, msg *trackedMessage, handler actor.ReceiveFunc) {
	// The request's deadline limits how long the scheduler waits for one attempt, and must not limit the work. The reminder therefore goes
	// back to the front of the mailbox, and arrives here again without a deadline.
	if meta := ctx.Envelope().Meta; meta != nil && !meta.Deadline.IsZero() {
		returnToMailbox(ctx, withoutDeadline(ctx, due))
		return
	}
	if ctx.Sender() == nil { // no scheduler is waiting for it
		return
	}

	// The scheduler may be repeating a reminder that is in progress or completed, which is recognized by its key.
	key := "\xff" + due.GetId() // the prefix keeps it apart from idempotency keys, which are valid UTF-8
	isNew := msg == nil
	if isNew && a.replier.answerIfRepeatedReminder(ctx, key, due) {
		return
	}
	if !a.runner.flush() { // an unsaved step may have canceled the reminder, so save before looking it up
		// The activation can save nothing more, so the scheduler must retry.
		ctx.System().Internal(hooks.Key{}).Refuse(ctx.Self(), ctx.Envelope(), actor.ErrStopped)
		return
	}

	handler, toComplete, err := a.prepareReminder(ctx, due, msg, handler)
	switch {
	case isNew && err != nil:
		replyDirectly(ctx, err)
		return
	case isNew:
		msg = a.newTrackedMessage(ctx, commit.Reminder)
		msg.noCallerWaits = true           // its saves are retried until the store answers
		ctx = a.replier.register(msg, key) // its repeats can now find it
	case err != nil: // the reminder is already in progress, so only a step can end it
		handler = func(ctx actor.Context) { ctx.Respond(err) }
	}

	msg.reminderRow = toComplete
	a.runner.handle(ctx.WithMessage(a.reminderMessage(due)), msg, handler) // the handler receives a *state.Reminder
}

// prepareReminder checks in the store that a reminder is still due, and returns an error if it must not run now. It also returns the
// function that handles the reminder, and the row for completeReminder, which is nil for a schedule or a Manual kind. The arguments are
// those of handleReminder.
func (a *activation) prepareReminder(ctx actor.Context, due *statepb.Reminder, msg *trackedMessage, handler actor.ReceiveFunc) (
	_ actor.ReceiveFunc, toComplete *reminderRow, err error,
) {
	// A schedule's reminder doesn't go to the application as it is, but leads to a call of the scheduled method.
	call, isSchedule := grains.ParseScheduledCall(due.GetName())
	var stored driver.Reminder
	switch {
	case msg != nil && msg.hasPlaceholder(): // the reminder has been completed, so there is nothing to look up
		if msg.posted.Erased() { // an erasure has deleted the placeholder, so the reminder only has to end
			handler = func(actor.Context) {}
		}
	case isSchedule && !a.savesManually: // the call is posted
		handler, err = a.schedules.handlerForDue(ctx, due)
	default:
		stored, err = a.findDueReminder(ctx, due, call.Method)
		if isSchedule { // a Manual kind makes the call at once
			handler = a.callDirectly(call, stored.At, handler)
		}
	}

	// If the reminder has a placeholder, stored is the zero row, which completeReminder takes as already completed.
	if !isSchedule && !a.savesManually {
		toComplete = &reminderRow{Reminder: stored, upToDate: true}
	}
	return handler, toComplete, err
}

// withoutDeadline returns the envelope of ctx, which holds a reminder, without its deadline.
func withoutDeadline(ctx actor.Context, due *statepb.Reminder) actor.Envelope {
	envelope := ctx.Envelope()
	envelope.Meta = &actor.Meta{Header: envelope.Meta.Header}
	if call, isSchedule := grains.ParseScheduledCall(due.GetName()); isSchedule { // it is handled as a call of its method
		envelope.Meta = &actor.Meta{Method: call.Method, Header: map[string]string{grains.MessageID: due.GetId()}}
	}

	// The deadline may have passed while the reminder was in a long mailbox, and package actor skips a request whose caller has gone. The
	// scheduler's next attempt would be just as late, so this one runs anyway, with a proxy in place of the scheduler.
	scheduler := envelope.Sender
	if scheduler != nil && background.PastDeadline(ctx) {
		system := ctx.System()
		tellScheduler := func(reply any) { _ = system.TrySend(scheduler, reply) }
		envelope.Sender = system.Internal(hooks.Key{}).WithProxySender(ctx, tellScheduler).Sender()
	}
	return envelope
}

// answerIfRepeatedReminder reports whether a reminder is already in progress or completed. If so, the scheduler receives the result of
// the first attempt, now or once there is one.
func (rp *replier) answerIfRepeatedReminder(ctx actor.Context, key string, due *statepb.Reminder) bool {
	rp.mu.Lock()
	first := rp.messages.byKey[key]
	completed := rp.messages.completed.Has(due)

	// If the first attempt only waits for the answer of an actor to which it was forwarded, forget it, so that the reminder runs again.
	if first != nil && first.Forwarded() && !first.hasOpenSteps() {
		rp.messages.remove(first)
		first = nil
	}
	rp.mu.Unlock()

	switch {
	case completed:
		replyDirectly(ctx, &statepb.Done{})
	case first != nil:
		rp.addRepeat(first, ctx)
	}
	return completed || first != nil
}

// findDueReminder returns a reminder's stored row, and the reason that the reminder must not run now, if any. An operator may have
// paused the kind, or the given method, which is empty unless the reminder is a schedule's.
func (a *activation) findDueReminder(ctx actor.Context, due *statepb.Reminder, method string) (driver.Reminder, error) {
	var paused bool
	stored, err := reminder.Find(ctx, &a.client, due.GetName())
	if err == nil {
		paused, err = a.inbox.Paused(ctx, method)
	}

	// A repeating reminder also waits while its previous occurrence continues with a placeholder.
	previousStillRuns := stored.Every > 0 && a.inbox.RunsReminder(stored.Name)
	return stored, checkDue(due, stored, paused || previousStillRuns, err)
}

// checkDue returns the reason that a reminder must not run now, or nil. The lookup of its row has returned stored and lookupErr.
func checkDue(due *statepb.Reminder, stored driver.Reminder, mustWait bool, lookupErr error) error {
	switch {
	case lookupErr != nil:
		return fmt.Errorf("state: look up reminder: %w", lookupErr)
	case stored.At.IsZero(), reminder.OccurrenceID(stored) != due.GetId(): // it was canceled or replaced after the scheduler had read it
		return reminder.ErrOutdated
	case mustWait:
		return reminder.ErrWaiting
	}
	return nil
}

// A reminderRow is the stored row of a reminder that is being handled.
type reminderRow struct {
	driver.Reminder

	upToDate bool // no other step has run since the row was read, so none can have replaced it
}

// completeReminder adds to toSave the change that completes the step's reminder, if plan saves that reminder's first changes.
func (sf *stepFinisher) completeReminder(plan commit.Plan, toSave *changes) {
	step := sf.step
	row := step.reminderRow
	if row == nil {
		return
	}
	upToDate := row.upToDate
	row.upToDate = false // other messages may run before the reminder's next step

	savesChanges := plan.KeepChanges && sf.facts.Changed
	alreadyCompleted := row.At.IsZero() || step.posted != nil // no row was found, or an earlier step has stored a placeholder
	if !savesChanges || alreadyCompleted {
		return
	}

	// A reminder that has been set again, canceled or erased in the meantime must stay that way. Look for such a change among the
	// unsaved ones, and also in the store if other steps may have run.
	_, replaced := sf.schedules.unsavedRows(toSave, row.Name)
	if replaced || toSave.erase {
		return
	}
	if !upToDate {
		stored, err := reminder.Find(step.ctx, &sf.client, row.Name)
		if err != nil {
			sf.replier.failAndStop(err) // nothing more is saved, so it doesn't matter what follows
		}
		if stored.Serial != row.Serial || !stored.At.Equal(row.At) { // each setting of a reminder has its own serial number
			return
		}
	}

	// The new row has the next occurrence, or cancels the reminder if there is none. It also has a new serial number, so the scheduler's
	// own update of the old row has no effect.
	next := reminder.New(row.ID, row.Name, reminder.Next(row.Reminder, sf.client.Now()).At, row.Every)
	next.Each = row.Each // whether every missed occurrence is delivered
	toSave.reminders.Add(reminder.Rows{Reminder: next})
}

// postedAttempt returns the posted message that the step belongs to, or nil. If the step belongs to a reminder for which plan stores a
// placeholder, the reminder continues as a posted message, which postedAttempt creates.
func (sf *stepFinisher) postedAttempt(plan commit.Plan) *outbox.Attempt {
	step := sf.step
	if step.posted == nil && plan.Store == commit.InProgress {
		return outbox.AttemptOfReminder(sf.client.ID(), step.reminder())
	}
	return step.posted
}

// continueAsPosted records that the reminder msg has a placeholder, and continues as attempt.
func (rp *replier) continueAsPosted(msg *trackedMessage, attempt *outbox.Attempt) {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	msg.posted = attempt
}

// hasPlaceholder reports whether m is a reminder that has saved changes before its last step.
func (m *trackedMessage) hasPlaceholder() bool {
	return m.arrival == commit.Reminder && m.posted != nil
}

// limitForwardedReminder makes a reminder with a placeholder fail if it has been forwarded, and the other actor doesn't answer within a
// minute. The scheduler can't notice that the answer is missing, because the reminder's row has been completed.
func (rp *replier) limitForwardedReminder(msg *trackedMessage) {
	if !msg.hasPlaceholder() {
		return
	}

	rp.mu.Lock()
	defer rp.mu.Unlock()
	if msg.Forwarded() && msg.forwardTimeout == nil { // the timeout may be running already
		msg.limitForwarding(msg.sender, time.Minute)
	}
}

// reminder returns the scheduler's message. m must be a reminder.
func (m *trackedMessage) reminder() *statepb.Reminder {
	return m.arrivalCtx.Message().(*statepb.Reminder)
}
