package state

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/grains"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/schedule"
)

// ContinueSchedules lets a grain set a repeating schedule again, for example on every start, without repeating or
// losing a call. Pass the same first time and interval each time; a time that comes from the clock moves the schedule.
// Its next call is at its first time that is still ahead, even if it was changed or canceled, and a call that is running or
// being retried keeps its [MessageID]. By default, a schedule starts at the time that it is given, even if a call has
// already run for that time. [Edition2026] includes this option.
//
// Setting or canceling a schedule then costs a read. The option doesn't affect [Remind]. It must follow [Durable], [Keep] or
// [KeepJournal], cannot be combined with Type.Manual, and needs a store that is an [EffectStore] and a [ReminderFinder].
// Unless the store is also a [WorkStore], a canceled schedule counts as new a day after its next two times.
func ContinueSchedules() cluster.KindOption {
	return keeperOption("ContinueSchedules", func(_ *cluster.Kind, k *keeper) error {
		if _, ok := k.store.(ReminderFinder); !ok {
			return errors.New("the store does not implement state.ReminderFinder")
		}
		k.continuesSchedules = true
		return k.effects.missing()
	})
}

// A planner runs the schedules of a kind with ContinueSchedules. It loads a schedule, lets package schedule decide, and adds
// the result to a step's changes: a reminder for the next time, a record of what has been done, and any call that is due, which
// the grain posts to itself. Only the actor uses it.
type planner struct {
	*instance

	state *workingCopy
	batch *batch
	steps *runner
	inbox *inbox
}

// set implements grain.Schedule.
func (pl *planner) set(ctx context.Context, name string, rule schedule.Rule) error {
	draft, s := &pl.state.draft, pl.steps.current()
	now := time.Now().Truncate(time.Millisecond)
	if s != nil {
		now = s.began // so that a time that the handler has read from the clock is still ahead
	}
	own := s.callOf(name)
	withdrawn := own != nil && own.withdrawn && s.awaited
	starting := s.starting() && pl.state.version > 0
	_, changed := pl.unsaved(draft, name)
	timeout := !rule.Repeats() && rule.First.After(time.Now())
	if timeout && !changed && !starting && !withdrawn { // what is stored doesn't matter, so spare the read
		draft.reminders = append(draft.reminders, booking{Appointment: pl.client.appointment(name, rule.First, 0)})
		return nil
	}
	b, err := pl.find(ctx, draft, name)
	if err == nil && rule.Repeats() && !b.state().Repeated && !draft.erase {
		err = pl.client.addReceipt(ctx, &b)
	}
	if err != nil {
		return err
	}
	if stillCanceled := withdrawn && b.At.IsZero(); stillCanceled {
		return nil // as if the cancellation had waited for the call
	}
	if own != nil && !rule.Repeats() && rule.First.Equal(own.Due) {
		rule.First = time.Time{} // the call wants to run again, and the clock has not moved
	}
	var next schedule.State
	var call time.Time
	if starting {
		next, call = b.state().SetOnStart(rule, now, now.Add(lookahead))
	} else {
		next, call = b.state().Set(rule, now)
	}
	pl.apply(draft, b, next, call)
	return nil
}

// cancel implements grain.Unschedule.
func (pl *planner) cancel(ctx context.Context, name string) error {
	draft := &pl.state.draft
	b, err := pl.find(ctx, draft, name)
	if err != nil {
		return err
	}
	if b.record.Call != "" {
		draft.consumed = append(draft.consumed, b.record.Call)
	}
	pl.apply(draft, b, b.state().Cancel(), time.Time{})
	return nil
}

// tick posts the call of b, whose reminder has arrived. The scheduler's clock decides that it is due.
func (pl *planner) tick(b booking) {
	next, call := b.state().Tick(laterOf(time.Now(), b.At))
	pl.apply(&pl.state.draft, b, next, call)
}

// finish adds to c that the scheduled call m is done.
func (pl *planner) finish(ctx context.Context, c *changes, m *Message) {
	b, err := pl.find(ctx, c, m.scheduleName())
	b.running = m.Due
	superseded := b.record.Call != "" && originalID(b.record.Call) != originalID(m.ID)
	if now := time.Now(); err != nil {
		pl.steps.replies.fail(err)
	} else if !superseded && b.check(now) == nil { // otherwise the next reminder finds that the message is gone
		next, call := b.state().Finish(now)
		pl.apply(c, b, next, call)
	}
}

// unsaved returns the last change to a schedule that c or the waiting steps make, if there is one.
func (pl *planner) unsaved(c *changes, name string) (b booking, ok bool) {
	if b, ok := c.reminder(name); ok || c.erase {
		return b, ok
	}
	return pl.batch.reminder(name)
}

// find returns a schedule as it will be once c is saved. Its record is not nil.
func (pl *planner) find(ctx context.Context, c *changes, name string) (b booking, err error) {
	b, changed := pl.unsaved(c, name)
	switch {
	case b.record != nil:
	case c.erase:
		b.Name, b.record = name, &Schedule{Name: name}
	default:
		next := b.Appointment
		if b, err = pl.client.findBooking(ctx, name); changed {
			b.Appointment = next
		}
	}
	b.running = pl.running(name)
	return b, err
}

// running returns the time of the call in progress of the schedule with the given name, or zero.
func (pl *planner) running(name string) time.Time {
	if own := pl.steps.current().callOf(name); own != nil {
		return own.Due
	}
	for _, p := range pl.inbox.unfinished {
		if p.scheduled() && !p.erased && p.scheduleName() == name {
			return p.Due
		}
	}
	return time.Time{}
}

// apply adds to c that the schedule b has the state next, and that it makes a call for the given time unless that is zero.
func (pl *planner) apply(c *changes, b booking, next schedule.State, call time.Time) {
	was, record := b.state(), *b.record
	if next.Call != schedule.Posted {
		record.Call = ""
	}
	if !call.IsZero() {
		record.Call = b.occurrenceID() // as in a kind that calls the method directly, so a call keeps its ID through an update
		c.posts = append(slices.Clip(c.posts), pl.message(b.Name, record.Call, call))
	}
	moved := !next.Rest.First.Equal(was.Rest.First) || next.Rest.Every != was.Rest.Every || next.Rest.Calendar != was.Rest.Calendar
	if moved { // the new serial makes the scheduler's own update of the old reminder have no effect
		b.Appointment = pl.client.appointment(b.Name, next.Rest.First, next.Rest.Every)
	}
	record.Repeated, record.Last = next.Repeated, next.Last
	record.Cron, record.Zone, record.Serial = next.Rest.Calendar.Cron, next.Rest.Calendar.Zone, b.Serial
	if changed := moved || record != *b.record; changed {
		b.ID, b.record = pl.client.id, &record
		c.reminders = append(slices.Clip(c.reminders), b)
	}
}

// message returns the call that a schedule makes for the time at. It counts as delayed, so it is not ordered.
func (pl *planner) message(name, id string, at time.Time) Message {
	call, _ := grains.ParseScheduledCall(name)
	wake := laterOf(at, time.Now().Truncate(time.Millisecond))
	return Message{ID: id, From: pl.client.id, To: pl.client.id, Method: call.Method, Payload: Payload{call.Type, call.Data},
		Due: at, Delayed: true, Wake: wake}
}

// callOf returns the message of s if it is a call of the schedule with the given name, and otherwise nil. s may be nil.
func (s *step) callOf(name string) *posted {
	if s != nil && s.posted != nil && s.posted.scheduled() && s.posted.scheduleName() == name {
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
