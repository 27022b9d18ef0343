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

// This file turns a schedule's due times into calls that the grain posts to itself. A schedule is stored in two rows
// (schedule_rows.go): a reminder for its next time, and a record of its latest call. A call is withdrawn if its schedule is canceled
// while it runs.

// schedules runs the schedules of one activation. Each method loads a schedule, lets package schedule decide, and adds the result
// to a step's changes.
type schedules struct {
	*activation

	stepBegan time.Time // only its monotonic reading is used
}

// set makes the changes that give the schedule with the given name a new rule.
func (sc *schedules) set(ctx context.Context, name string, rule schedule.Rule) error {
	pending := &sc.workingCopy.pending
	s := sc.runner.currentStep()
	now := sc.client.Now().Truncate(time.Millisecond)
	if s != nil {
		// Go back to the beginning of the step, so that a time that the handler has read from the clock is still ahead.
		now = sc.client.Now().Add(-time.Since(sc.stepBegan)).Truncate(time.Millisecond)
	}

	runningCall := s.callOfSchedule(name)
	withdrawn := runningCall != nil && runningCall.Withdrawn() && s.hasAwaited
	starting := s.starting() && sc.saver.version > 0
	_, hasUnsavedChange := sc.unsavedRows(pending, name)
	oneFutureCall := !rule.Repeats() && rule.First.After(sc.client.Now())
	if oneFutureCall && !hasUnsavedChange && !starting && !withdrawn { // it replaces whatever is stored, so nothing needs to be read
		pending.reminders.Add(reminder.Rows{Reminder: sc.newReminder(name, rule.First, 0)})
		return nil
	}

	rows, err := sc.loadScheduleWith(s.readContext(ctx), pending, name)
	// A schedule may look new although an old release has run it.
	if err == nil && rule.Repeats() && !rows.ScheduleState().HasRepeated && !pending.erase {
		err = sc.mergeLegacyRecord(s.readContext(ctx), &rows)
	}
	if err != nil {
		return err
	}
	if stillCanceled := withdrawn && rows.At.IsZero(); stillCanceled {
		return nil // the schedule was canceled while this call ran, so the call must not renew it
	}
	if runningCall != nil && !rule.Repeats() && rule.First.Equal(runningCall.Due) {
		rule.First = time.Time{} // the call has scheduled itself for its own time, which means "again, now"
	}

	var next schedule.State
	var callAt time.Time
	if starting {
		next, callAt = sc.setOnStart(ctx, rows.ScheduleState(), rule, now)
	} else {
		next, callAt = rows.ScheduleState().Set(rule, now)
	}
	sc.addChanges(pending, rows, next, callAt)
	return nil
}

// setOnStart is like State.SetOnStart, but first waits for a time that is almost due, if rule would replace it. A scheduler
// whose clock is ahead of this member's may have activated the grain for that time, which would then never get its call.
func (sc *schedules) setOnStart(ctx context.Context, before schedule.State, rule schedule.Rule, now time.Time) (
	next schedule.State, callAt time.Time,
) {
	next, callAt = before.SetOnStart(rule, now)
	almostDue := before.CallStatus == schedule.Finished && !before.Due(now) && before.Due(now.Add(reminder.Lookahead))
	if !almostDue || next.Remaining.First.Equal(before.Remaining.First) {
		return next, callAt
	}
	defer sc.actorCtx.System().Internal(hooks.Key{}).Yield(ctx)()
	background.Sleep(context.WithoutCancel(ctx), before.Remaining.First.Sub(sc.client.Now()))
	return before.SetOnStart(rule, before.Remaining.First)
}

// cancel makes the changes that end a schedule, and deletes its unfinished call.
func (sc *schedules) cancel(ctx context.Context, name string) error {
	pending := &sc.workingCopy.pending
	rows, err := sc.loadScheduleWith(sc.runner.currentStep().readContext(ctx), pending, name)
	if err != nil {
		return err
	}
	if callID := rows.Record.Call; callID != "" {
		pending.consumedPosts = append(pending.consumedPosts, callID)
	}
	sc.addChanges(pending, rows, rows.ScheduleState().Cancel(), time.Time{})
	return nil
}

// handlerForDue returns a handler that posts the schedule's call, or an error if the previous call is unfinished. It ignores an
// operator's pause, which stops the posted call instead.
func (sc *schedules) handlerForDue(ctx actor.Context, m *statepb.Reminder) (actor.ReceiveFunc, error) {
	rows, err := sc.loadScheduleWith(ctx, &changes{}, m.GetName())
	lastCallUnfinished := rows.ScheduleState().CallStatus != schedule.Finished
	if err = checkDue(m, rows.Reminder, lastCallUnfinished, err); err != nil {
		return nil, err
	}
	return func(actor.Context) {
		now := sc.client.Now()
		if now.Before(rows.At) { // the scheduler's clock is ahead of this member's, and takes precedence
			now = rows.At
		}
		next, callAt := rows.ScheduleState().Tick(now)
		sc.addChanges(&sc.workingCopy.pending, rows, next, callAt)
	}, rows.CheckCalendar()
}

func (sc *schedules) beginStep() { sc.stepBegan = time.Now() }

// finishCall tells a schedule that its call is done, if plan completes one, and adds the consequences to c.
func (sc *schedules) finishCall(s *step, plan commit.Plan, c *changes) {
	m := s.finishedCall(plan)
	if m == nil {
		return
	}
	rows, err := sc.loadScheduleWith(s.ctx, c, outbox.ScheduleName(m))
	rows.RunningCallAt = m.Due
	latestCallID := rows.Record.Call
	superseded := latestCallID != "" && outbox.OriginalID(latestCallID) != outbox.OriginalID(m.ID)
	if err != nil {
		sc.replier.failAndStop(err)
	} else if !superseded && rows.CheckCalendar() == nil { // otherwise the next occurrence finds the call finished
		next, callAt := rows.ScheduleState().Finish(sc.client.Now())
		sc.addChanges(c, rows, next, callAt)
	}
}

// addChanges adds to c the changes that bring the schedule in rows to the state next. Unless callAt is zero, it also posts a call for
// that time.
func (sc *schedules) addChanges(c *changes, rows reminder.Rows, next schedule.State, callAt time.Time) {
	before := rows.ScheduleState()
	record := *rows.Record
	if next.CallStatus != schedule.Posted {
		record.Call = ""
	}
	if !callAt.IsZero() {
		record.Call = reminder.OccurrenceID(rows.Reminder)
		c.posts = append(c.posts, outbox.NewScheduled(&sc.client, rows.Name, record.Call, callAt))
	}

	was, now := before.Remaining, next.Remaining
	timesChanged := !now.First.Equal(was.First) || now.Every != was.Every || now.Calendar != was.Calendar
	if timesChanged { // a new reminder has a new serial number, which makes the scheduler's own update of the old reminder have no effect
		rows.Reminder = sc.newReminder(rows.Name, next.Remaining.First, next.Remaining.Every)
	}

	record.Repeated = next.HasRepeated
	record.Last = next.LastCallAt
	record.Cron = next.Remaining.Calendar.Cron
	record.Zone = next.Remaining.Calendar.Zone
	record.Serial = rows.Serial
	if changed := timesChanged || record != *rows.Record; changed {
		rows.ID = sc.client.ID()
		rows.Wake = rows.At // the scheduler may have postponed the reminder
		rows.Record = &record
		c.reminders.Add(rows)
	}
}

// sortScheduledCalls orders the calls that schedules have posted by the times that they are for, and makes none wake later than the
// next. The other messages keep their places.
func (c *changes) sortScheduledCalls() {
	if len(c.reminders.All) < 2 { // each call comes with a change of its reminder
		return
	}
	var places []int
	var calls []driver.Message
	for i := range c.posts {
		if m := &c.posts[i]; outbox.IsScheduled(m) && !outbox.IsPlaceholder(m) {
			places = append(places, i)
			calls = append(calls, *m)
		}
	}
	if len(calls) < 2 {
		return
	}

	slices.SortStableFunc(calls, func(a, b driver.Message) int { return a.Due.Compare(b.Due) })
	c.posts = slices.Clone(c.posts) // a savepoint may share them
	for i := range slices.Backward(calls) {
		if next := i + 1; next < len(calls) && calls[i].Wake.After(calls[next].Wake) {
			calls[i].Wake = calls[next].Wake
		}
		c.posts[places[i]] = calls[i]
	}
}

// finishedCall returns the message of s if it is a call that a schedule has posted, and plan completes it. Otherwise it returns nil.
func (s *step) finishedCall(plan commit.Plan) *driver.Message {
	if plan.Store != commit.Consumed || s.posted == nil || s.posted.Erased() || !outbox.IsScheduled(&s.posted.Message) {
		return nil
	}
	return &s.posted.Message
}

// callOfSchedule returns the message of s if it is a call of the schedule with the given name, and otherwise nil. s may be nil.
// A call that has been erased belongs to no schedule.
func (s *step) callOfSchedule(name string) *outbox.Attempt {
	if s != nil && s.posted != nil && !s.posted.Erased() && outbox.ScheduleName(&s.posted.Message) == name {
		return s.posted
	}
	return nil
}

// starting reports whether s handles *actor.Started. s may be nil.
func (s *step) starting() bool {
	if s == nil {
		return false
	}
	_, started := s.ctx.Message().(*actor.Started)
	return started
}
