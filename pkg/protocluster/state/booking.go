package state

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/grains"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/schedule"
)

// A booking is a reminder, together with the record of its schedule if a planner has read that.
type booking struct {
	Appointment

	record *Schedule // never modified; if it is nil, saving the booking leaves the stored one alone
	// running is the time of a call of the schedule that is in progress in this activation, or zero. The record doesn't show
	// a call that has been withdrawn.
	running time.Time
}

// state returns b as package schedule sees it. Its record must not be nil.
func (b booking) state() schedule.State {
	s := schedule.State{Repeated: b.record.Repeated || b.Every > 0, Last: b.record.Last}
	if b.record.Call != "" {
		s.Call = schedule.Posted
	} else if !b.running.IsZero() {
		s.Call, s.Last = schedule.Withdrawn, b.running
	}
	s.Rest = schedule.Rule{First: b.At, Every: b.Every}
	if !b.At.IsZero() && b.record.Serial == b.Serial { // otherwise the reminder has been replaced without its record
		s.Rest.Calendar = schedule.Calendar{Cron: b.record.Cron, Zone: b.record.Zone}
	}
	return s
}

// check returns an error if b has a calendar that this member cannot read, for example because it lacks the time zone.
func (b booking) check(now time.Time) error {
	if c := b.state().Rest.Calendar; c != (schedule.Calendar{}) {
		return c.Check(now)
	}
	return nil
}

// addBookings adds the rows that store bookings to c.
func (sc *storeClient) addBookings(c *Change, bookings []booking) {
	for _, b := range bookings {
		c.Appointments = append(c.Appointments, b.Appointment)
		switch {
		case b.record == nil:
		case sc.work != nil:
			c.Schedules = append(c.Schedules, *b.record)
		case b.Every > 0:
			c.Replies = append(c.Replies, b.receipt())
		}
	}
}

// findBooking returns the stored schedule with the given name. Its record is not nil.
func (sc *storeClient) findBooking(ctx context.Context, name string) (b booking, err error) {
	var record Schedule
	if sc.work != nil {
		err = sc.call(ctx, func(ctx context.Context) (err error) {
			b.Appointment, record, err = sc.work.FindSchedule(ctx, sc.id, name)
			return err
		})
	} else if b.Appointment, err = sc.findReminder(ctx, name); err == nil {
		record, err = sc.searchCall(ctx, name)
	}
	b.Name, record.Name, b.record = name, name, &record
	return b, err
}

// searchCall looks for the unfinished call of a schedule in the inbox, for a store that keeps no schedules. Its kind has no
// edition, so the call is never parked, and waits at most maxRetryDelay.
func (sc *storeClient) searchCall(ctx context.Context, name string) (found Schedule, err error) {
	err = sc.call(ctx, func(ctx context.Context) error {
		for limit := inboxPage; ; limit *= 4 {
			waiting, err := sc.effects.Inbox(ctx, sc.id, time.Now().Add(2*maxRetryDelay), limit)
			if i := slices.IndexFunc(waiting, func(m Message) bool { return m.scheduled() && m.scheduleName() == name }); i >= 0 {
				found = Schedule{Last: waiting[i].Due, Call: waiting[i].ID}
				return err
			}
			if err != nil || len(waiting) < limit {
				return err
			}
		}
	})
	return found, err
}

// scheduled reports whether a schedule has posted m. Only those messages have an Appointment's occurrenceID as their ID.
func (m *Message) scheduled() bool { return m.Delayed && m.From == m.To && strings.Contains(m.ID, "-") }

// scheduleName returns the name of the schedule that has posted m.
func (m *Message) scheduleName() string {
	return grains.ScheduledCall{Method: m.Method, Type: m.messageType(), Data: m.Payload.Data}.Name()
}
