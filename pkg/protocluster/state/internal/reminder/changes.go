package reminder

import (
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/schedule"
)

// Rows is a reminder, together with the record of its schedule if that has been read.
type Rows struct {
	driver.Reminder

	Record *driver.Schedule // never modified; if it is nil, a save leaves the stored record alone
	// RunningCallAt is the time of a call of the schedule that is in progress in this activation, or zero. It is needed
	// because canceling a schedule removes the call from the record, although the call may still be running.
	RunningCallAt time.Time
}

// ScheduleState returns r as package schedule sees it. Its record must not be nil.
func (r Rows) ScheduleState() schedule.State {
	s := schedule.State{HasRepeated: r.Record.Repeated || r.Every > 0, LastCallAt: r.Record.Last}
	if r.Record.Call != "" {
		s.CallStatus = schedule.Posted
	} else if !r.RunningCallAt.IsZero() {
		s.CallStatus = schedule.Withdrawn
		s.LastCallAt = r.RunningCallAt
	}
	s.Remaining = schedule.Rule{First: r.At, Every: r.Every}
	if !r.At.IsZero() && r.Record.Serial == r.Serial { // otherwise the reminder has been replaced without its record
		s.Remaining.Calendar = schedule.Calendar{Cron: r.Record.Cron, Zone: r.Record.Zone}
	}
	return s
}

// CheckCalendar returns an error if r has a calendar that this member cannot read, for example because it lacks the time zone.
func (r Rows) CheckCalendar() error {
	if c := r.ScheduleState().Remaining.Calendar; c != (schedule.Calendar{}) {
		return c.CheckStored()
	}
	return nil
}

// minIndexed is the number of changes to reminders from which they are indexed by name.
const minIndexed = 16

// Changes lists the unsaved changes to an identity's reminders. The list only grows, so a copy of the struct is a savepoint.
type Changes struct {
	All []Rows // a later element replaces an earlier one with the same name

	// Unless index is nil, it has every name in All, with the position at which that was last added. Savepoints share
	// the map, so after a rollback a position may be out of date.
	index map[string]int
}

// Add adds rows to c, where they replace any with the same name.
func (c *Changes) Add(rows Rows) {
	c.All = append(c.All, rows)
	switch {
	case c.index != nil:
		c.index[rows.Name] = len(c.All) - 1
	case len(c.All) >= minIndexed:
		c.index = make(map[string]int)
		for i := range c.All {
			c.index[c.All[i].Name] = i
		}
	}
}

// Last returns the last change to the reminder with the given name, if there is one.
func (c *Changes) Last(name string) (rows Rows, ok bool) {
	if c.index != nil {
		i, added := c.index[name]
		if !added {
			return Rows{}, false
		}
		if upToDate := i < len(c.All) && c.All[i].Name == name; upToDate {
			return c.All[i], true
		}
	}
	for i := range slices.Backward(c.All) {
		if c.All[i].Name == name {
			return c.All[i], true
		}
	}
	return Rows{}, false
}
