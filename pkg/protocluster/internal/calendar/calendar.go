// Package calendar computes the times of a cron expression in a time zone. It implements grain.Calendar.
package calendar

import (
	"fmt"
	"time"

	cron "github.com/netresearch/go-cron"
)

// A Calendar is a cron expression in a time zone. Each local time that it matches stands for the first instant at which the
// clocks have reached that time. A repeated time therefore occurs once, and a skipped one when the clocks go forward.
// As in cron, an expression that matches every hour is the exception: it also occurs when the clocks repeat a time.
type Calendar struct{ Cron, Zone string }

// Check returns an error that names the fix if c is invalid, or has no time after now.
func (c Calendar) Check(now time.Time) error {
	if _, err := expandRanges(c.Cron, field.checkBounds); err != nil {
		return invalidCron(c.Cron, err)
	}
	t, err := c.parse()
	if err == nil && t.after(now).IsZero() {
		err = fmt.Errorf("the cron expression %.100q matches no date; for the last day of a month, use L", c.Cron)
	}
	return err
}

// CheckStored returns an error if this member cannot compute the times of c, for example because it lacks the time zone.
// Unlike Check, it accepts the ranges that are out of bounds, which earlier releases have stored.
func (c Calendar) CheckStored() error {
	_, err := c.parse()
	return err
}

func (c Calendar) parse() (calendarTimes, error) {
	if c.Zone == "" || c.Zone == "Local" {
		return calendarTimes{}, fmt.Errorf(`the time zone is %q, but all members must agree on it; `+
			`use "UTC" or a name such as "Europe/Zurich"`, c.Zone)
	}
	zone, err := time.LoadLocation(c.Zone)
	if err != nil {
		return calendarTimes{}, fmt.Errorf(`unknown time zone %.100q; use a name such as "Europe/Zurich", `+
			`and import time/tzdata if the system has no zone data`, c.Zone)
	}
	wall, err := parseCron(c.Cron)
	return calendarTimes{wall, zone}, err
}

// After returns the first time of c that is after t, or zero if there is none or c is invalid.
func (c Calendar) After(t time.Time) time.Time { return c.times().after(t) }

// Latest returns the last time of c that is not after t, given that first is such a time.
func (c Calendar) Latest(first, t time.Time) time.Time { return c.times().latest(first, t) }

// Nearest returns the time of c that is nearest to t among those after used, or t if there is none. A tie goes to the later time.
func (c Calendar) Nearest(t, used time.Time) time.Time { return c.times().nearest(t, used) }

// times returns the times of c. There are none if it is invalid.
func (c Calendar) times() calendarTimes {
	t, _ := c.parse()
	return t
}

// calendarTimes is a parsed calendar. It matches wall-clock times, which are written as if they were in UTC, so that
// the cron library never sees a daylight saving change.
type calendarTimes struct {
	wall cron.Schedule
	zone *time.Location
}

// after returns the first time after t, or zero if there is none.
func (c calendarTimes) after(t time.Time) time.Time {
	if c.wall == nil {
		return time.Time{}
	}
	next := c.firstReached(t)
	if !matchesEveryHour(c.wall) {
		return next
	}
	// An earlier time may be a repeated one: the clocks have just gone back, or do so at their next change.
	_, change := t.In(c.zone).ZoneBounds()
	for _, from := range []time.Time{t.Add(time.Nanosecond), change} {
		wall := c.wall.Next(c.wallClock(from).Add(-time.Nanosecond))
		shown := from.UTC().Add(wall.Sub(c.wallClock(from)))
		if shown.After(t) && shown.Before(next) && c.wallClock(shown).Equal(wall) {
			next = shown
		}
	}
	return next
}

// firstReached returns the first instant after t at which the clocks reach a matching time for the first time, or zero.
func (c calendarTimes) firstReached(t time.Time) time.Time {
	for wall := c.wall.Next(c.wallClock(t)); !wall.IsZero(); wall = c.wall.Next(wall) {
		if reached := c.reached(wall); reached.After(t) {
			return reached
		}
	}
	return time.Time{}
}

func (c calendarTimes) nearest(t, used time.Time) time.Time {
	later := c.after(t.Add(-time.Millisecond))
	if !later.After(t) {
		return t
	}
	from := t.Add(-later.Sub(t))
	if used.After(from) {
		from = used
	}
	if earlier := c.after(from); earlier.Before(t) {
		return c.latest(earlier, t)
	}
	return later
}

func (c calendarTimes) latest(first, t time.Time) time.Time {
	for back := time.Minute; back < t.Sub(first)/16; back *= 16 { // skip most of a long outage
		if recent := c.after(t.Add(-back)); !recent.IsZero() && !recent.After(t) {
			first = recent
			break
		}
	}
	for next := c.after(first); !next.IsZero() && !next.After(t); next = c.after(next) {
		first = next
	}
	return first
}

func (c calendarTimes) wallClock(t time.Time) time.Time {
	_, offset := t.In(c.zone).Zone()
	return t.UTC().Add(time.Duration(offset) * time.Second)
}

// reached returns the first instant at which the clocks show wall or a later time.
func (c calendarTimes) reached(wall time.Time) time.Time {
	const maxOffset = 24 * time.Hour
	for t := wall.Add(-maxOffset); ; {
		shown := t.Add(max(wall.Sub(c.wallClock(t)), 0))
		_, change := t.In(c.zone).ZoneBounds()
		if !change.After(t) || shown.Before(change) { // the zone data can report a bound that has passed
			return shown
		}
		t = change.UTC()
	}
}
