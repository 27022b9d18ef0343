package persistence

import (
	"context"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/statepb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/commit"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/outbox"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/reminder"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/schedule"
)

// A schedules value turns the due times of an activation's schedules into calls that the grain posts to itself. Each call is therefore
// retried, limited and paused like any posted call. A schedule that repeats goes through this cycle:
//
//  1. A handler schedules the call, and set stores a reminder for the first time.
//  2. The reminder fires. The handler from handlerForDue posts the call, and moves the reminder to the next time.
//  3. The posted call runs. In the same transaction as its last changes, finishCall records that the next call may be made.
//
// Each of these methods loads the schedule's rows (schedule_rows.go), lets package schedule compute the next state, and passes that to
// addChanges. The rows are the reminder, whose fields reminder.Rows embeds, and a record of the calendar and the latest call. Their times
// have these names:
//
//   - First is the first time of a rule. A schedule's state has a rule too, Remaining, with the times that have had no call yet.
//   - At is the reminder's copy of Remaining.First. It is zero if no time remains, as when the schedule is canceled.
//   - Due is the time that a posted call is for, which is in the past if the call is late. Package schedule returns it as callAt.
//   - Wake is the time of the next attempt to deliver a reminder or a call. A failed attempt postpones it, but not At or Due.
type schedules struct {
	*activation

	stepBegan time.Time // when the running step began; only its monotonic reading is used
}

// set adds the pending changes that give the named schedule a new rule.
func (sc *schedules) set(ctx context.Context, name string, rule schedule.Rule) error {
	pending := &sc.workingCopy.pending
	step := sc.runner.currentStep()

	// The rule is applied as of the beginning of the step, so that a time that the handler has read from the clock is still ahead.
	asOf := sc.client.Now()
	if step != nil {
		asOf = asOf.Add(-time.Since(sc.stepBegan))
	}
	asOf = asOf.Truncate(time.Millisecond)

	// The schedule's own call may be setting it again. If another message has canceled the schedule while that call was waiting in
	// grain.Await, the call is withdrawn, and must not undo the cancellation.
	ownCall := step.callOfSchedule(name)
	withdrawn := ownCall != nil && ownCall.Withdrawn() && step.hasAwaited

	// In the usual case, nothing needs to be read.
	if !withdrawn && sc.mayOverwrite(name, rule) {
		sc.workingCopy.setReminder(sc.newReminder(name, rule.First, 0))
		return nil
	}

	// Read the schedule. If it is about to repeat for what seems the first time, an old release may have recorded its calls elsewhere.
	rows, err := sc.loadScheduleWith(step.readContext(ctx), pending, name)
	if err != nil {
		return err
	}
	beginsToRepeat := rule.Repeats() && !rows.ScheduleState().HasRepeated
	if beginsToRepeat && !pending.erase {
		if err := sc.mergeLegacyRecord(step.readContext(ctx), &rows); err != nil {
			return err
		}
	}

	stillCanceled := withdrawn && rows.At.IsZero() // no one has given the schedule a new time since
	if stillCanceled {
		return nil
	}

	// A call that schedules a single call for its own time means "again, now".
	namesOwnTime := ownCall != nil && rule.First.Equal(ownCall.Due)
	if namesOwnTime && !rule.Repeats() {
		rule.First = time.Time{} // zero means now
	}

	var next schedule.State
	var callAt time.Time
	if sc.reactivating() {
		next, callAt = sc.setOnStart(ctx, rows.ScheduleState(), rule, asOf)
	} else {
		next, callAt = rows.ScheduleState().Set(rule, asOf)
	}
	sc.addChanges(pending, rows, next, callAt)
	return nil
}

// mayOverwrite reports whether rule can replace the named schedule's reminder, whatever is stored. It can if its only time is in the
// future, with two exceptions.
func (sc *schedules) mayOverwrite(name string, rule schedule.Rule) bool {
	if sc.reactivating() { // a stored time that is due must get its call first
		return false
	}
	if _, hasUnsavedChange := sc.unsavedRows(&sc.workingCopy.pending, name); hasUnsavedChange { // that change's record would be lost
		return false
	}
	return !rule.Repeats() && rule.First.After(sc.client.Now())
}

// reactivating reports whether the running step is the *actor.Started handler of a grain that may have stored schedules.
func (sc *schedules) reactivating() bool {
	return sc.runner.currentStep().starting() && !sc.saver.neverSaved()
}

// setOnStart applies a rule that the *actor.Started handler has set. schedule.State.SetOnStart makes sure that a time which is due gets its
// call before the rule replaces it, because that time may be what has activated the grain.
//
// A scheduler whose clock is ahead of this member's can also activate the grain for a time that is only almost due. If the rule would
// replace such a time, setOnStart therefore sleeps until it has come, and applies the rule then.
func (sc *schedules) setOnStart(ctx context.Context, before schedule.State, rule schedule.Rule, now time.Time) (
	next schedule.State, callAt time.Time,
) {
	next, callAt = before.SetOnStart(rule, now)

	// A scheduler reads ahead by reminder.Lookahead. It can't cause a call while the last one is unfinished.
	almostDue := !before.Due(now) && before.Due(now.Add(reminder.Lookahead))
	mayGetCall := almostDue && before.CallStatus == schedule.Finished
	storedTime := before.Remaining.First
	keepsStoredTime := next.Remaining.First.Equal(storedTime)
	if !mayGetCall || keepsStoredTime {
		return next, callAt
	}

	defer sc.actorCtx.System().Internal(hooks.Key{}).Yield(ctx)() // another worker runs other actors during the sleep
	background.Sleep(context.WithoutCancel(ctx), storedTime.Sub(sc.client.Now()))
	return before.SetOnStart(rule, storedTime)
}

// cancel adds the pending changes that end the named schedule, and that delete its unfinished call.
func (sc *schedules) cancel(ctx context.Context, name string) error {
	pending := &sc.workingCopy.pending
	rows, err := sc.loadScheduleWith(sc.runner.currentStep().readContext(ctx), pending, name)
	if err != nil {
		return err
	}

	if callID := rows.Record.Call; callID != "" { // delete the unfinished call from the outbox
		pending.consumedPosts = append(pending.consumedPosts, callID)
	}
	sc.addChanges(pending, rows, rows.ScheduleState().Cancel(), time.Time{})
	return nil
}

// handlerForDue returns the handler for a schedule's reminder, which posts the schedule's call. It returns an error if the reminder must
// not run now, as when the previous call is unfinished. It ignores an operator's pause, which stops the posted call instead.
func (sc *schedules) handlerForDue(ctx actor.Context, due *statepb.Reminder) (actor.ReceiveFunc, error) {
	rows, err := sc.loadScheduleWith(ctx, &changes{}, due.GetName()) // no step is running, so there are no changes to add
	lastCallUnfinished := rows.ScheduleState().CallStatus != schedule.Finished
	if err := checkDue(due, rows.Reminder, lastCallUnfinished, err); err != nil {
		return nil, err
	}

	postCall := func(actor.Context) {
		now := sc.client.Now()
		if now.Before(rows.At) { // the scheduler's clock is ahead of this member's, and takes precedence
			now = rows.At
		}
		next, callAt := rows.ScheduleState().Tick(now)
		sc.addChanges(&sc.workingCopy.pending, rows, next, callAt)
	}
	return postCall, rows.CheckCalendar() // this member may be unable to read the calendar, for example if it lacks the time zone
}

// finishCall is called for each step that ends. If plan completes a call that a schedule has posted, it tells that schedule, and adds the
// consequences to toSave. They may include the next call.
func (sc *schedules) finishCall(step *step, plan commit.Plan, toSave *changes) {
	completesPosted := step.posted != nil && plan.Store == commit.Consumed
	if !completesPosted {
		return
	}
	call := &step.posted.Message
	if step.posted.Erased() || !outbox.IsScheduled(call) { // it belongs to no schedule
		return
	}

	rows, err := sc.loadScheduleWith(step.ctx, toSave, outbox.ScheduleName(call))
	if err != nil {
		sc.replier.failAndStop(err)
		return
	}
	rows.RunningCallAt = call.Due // needed if a cancellation has removed the call from the record

	// The schedule is left alone if it has posted a newer call since, or if this member can't read its calendar. Its next occurrence then
	// finds that this call has finished. OriginalID removes the suffix that the ID of a placeholder has.
	latestCallID := rows.Record.Call
	superseded := latestCallID != "" && outbox.OriginalID(latestCallID) != outbox.OriginalID(call.ID)
	if !superseded && rows.CheckCalendar() == nil {
		next, callAt := rows.ScheduleState().Finish(sc.client.Now())
		sc.addChanges(toSave, rows, next, callAt)
	}
}

// addChanges adds to toSave the changes that bring the schedule in rows to the state next. Unless callAt is zero, it also posts a call for
// that time.
func (sc *schedules) addChanges(toSave *changes, rows reminder.Rows, next schedule.State, callAt time.Time) {
	oldTimes, newTimes := rows.ScheduleState().Remaining, next.Remaining
	record := *rows.Record // a copy, because others may share the old record

	// The record names the call that is posted and unfinished, if any.
	if next.CallStatus != schedule.Posted {
		record.Call = ""
	}
	if !callAt.IsZero() {
		record.Call = reminder.OccurrenceID(rows.Reminder)
		toSave.posts = append(toSave.posts, outbox.NewScheduled(&sc.client, rows.Name, record.Call, callAt))
	}

	// New times need a new reminder. The scheduler updates a reminder after it has fired, but the new serial number makes that update
	// have no effect.
	timesChanged := !newTimes.First.Equal(oldTimes.First) || newTimes.Every != oldTimes.Every || newTimes.Calendar != oldTimes.Calendar
	if timesChanged {
		rows.Reminder = sc.newReminder(rows.Name, newTimes.First, newTimes.Every)
	}

	// Complete the record, and save both rows if either has changed.
	record.Repeated = next.HasRepeated
	record.Last = next.LastCallAt
	record.Cron = newTimes.Calendar.Cron
	record.Zone = newTimes.Calendar.Zone
	record.Serial = rows.Serial // the calendar applies only to the reminder with this serial number
	if timesChanged || record != *rows.Record {
		rows.ID = sc.client.ID()
		rows.Wake = rows.At // undoes any postponement of the reminder by the scheduler
		rows.Record = &record
		toSave.reminders.Add(rows)
	}
}

// sortScheduledCalls orders the calls that several schedules have posted in one step, so that they run in the order of the times that they
// are for. The other posted messages keep their positions.
func (c *changes) sortScheduledCalls() {
	if len(c.reminders.All) < 2 { // each call comes with a change of its reminder, so there is at most one call
		return
	}

	// Collect the new scheduled calls, and their positions among the posts.
	var positions []int
	var calls []driver.Message
	for i := range c.posts {
		if post := &c.posts[i]; outbox.IsScheduled(post) && !outbox.IsPlaceholder(post) {
			positions = append(positions, i)
			calls = append(calls, *post)
		}
	}
	if len(calls) < 2 {
		return
	}

	// Put them back into those positions, in order.
	slices.SortStableFunc(calls, func(a, b driver.Message) int { return a.Due.Compare(b.Due) })
	c.posts = slices.Clone(c.posts) // a savepoint may share the slice
	for i := range slices.Backward(calls) {
		// A call's first attempt must not come later than that of the call behind it.
		if next := i + 1; next < len(calls) && calls[i].Wake.After(calls[next].Wake) {
			calls[i].Wake = calls[next].Wake
		}
		c.posts[positions[i]] = calls[i]
	}
}

// callOfSchedule returns the message of s if it is a call of the named schedule, and otherwise nil. The step may be nil. A call that has
// been erased belongs to no schedule.
func (s *step) callOfSchedule(name string) *outbox.Attempt {
	if s != nil && s.posted != nil && !s.posted.Erased() && outbox.ScheduleName(&s.posted.Message) == name {
		return s.posted
	}
	return nil
}
