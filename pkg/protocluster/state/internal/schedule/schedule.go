// Package schedule decides when a schedule makes its calls. It has no I/O, clocks or goroutines.
//
// A schedule only decides when a call is due. The call is then posted, and from there on the schedule knows only whether
// it has finished. The rules for a repeating schedule are:
//
//   - If it is new and its first time has passed, it gets one call now.
//   - If it is set again, whether unchanged, changed or after being canceled, its next call is at its first time that
//     is still ahead. A call that is already due or unfinished is kept.
//   - Times that are overdue together get one call, which is for the latest of them.
//   - A time that comes while the last call is unfinished waits for that call. Any change of the schedule ends
//     that wait, and the time gets no call.
//   - Canceling it withdraws its unfinished call.
//
// No time of a repeating schedule gets two calls. A single call, which is a schedule with one time, is made at its time
// even if that has passed, but it too waits for the last call.
package schedule

import (
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/timers"
	"github.com/protocluster/workshop/pkg/protocluster/internal/calendar"
)

// A Calendar gives the times of a rule by a cron expression.
type Calendar = calendar.Calendar

// A Rule gives the times of a schedule. They have millisecond precision.
type Rule struct {
	First    time.Time     // zero means now; ignored if there is a Calendar
	Every    time.Duration // zero unless the times have a fixed interval
	Calendar Calendar      // zero unless it gives the times
}

// Repeats reports whether r has more than one time.
func (r Rule) Repeats() bool { return r.Every > 0 || r.Calendar != Calendar{} }

// firstAfter returns the first time of r that is after t, or zero if there is none.
func (r Rule) firstAfter(t time.Time) time.Time {
	switch {
	case r.Calendar != Calendar{}:
		return r.Calendar.After(t)
	case r.First.After(t):
		return r.First
	case r.Every == 0:
		return time.Time{}
	}
	return r.Latest(t).Add(r.Every)
}

// Latest returns the last time of r that is not after t. First must be one of its times, and not after t.
func (r Rule) Latest(t time.Time) time.Time {
	switch {
	case r.Calendar != Calendar{}:
		return r.Calendar.Latest(r.First, t)
	case r.Every == 0:
		return r.First
	}
	return r.First.Add(t.Sub(r.First).Truncate(r.Every))
}

// continues reports whether r has the same times as remaining from remaining.First on, so that setting r changes nothing.
func (r Rule) continues(remaining Rule) bool {
	includesNext := func() bool { return r.firstAfter(remaining.First.Add(-time.Millisecond)).Equal(remaining.First) }
	return r.Every == remaining.Every && r.Calendar == remaining.Calendar && includesNext()
}

// A State is the state of one schedule. The zero value is a schedule that has never been set, or has been erased.
//
// Its methods return the next state, and the time that a new call is for, or zero if they make no call.
type State struct {
	// Remaining holds the times that have had no call yet. Remaining.First is the next one, or zero if there is none.
	// Invariant: if Remaining repeats, Remaining.First is after LastCallAt.
	Remaining   Rule
	HasRepeated bool       // it has been set to repeat, so it is not new, even if it is canceled
	LastCallAt  time.Time  // the time that the latest call was for
	CallStatus  CallStatus // how far the latest call has come
}

// CallStatus is how far a call has come.
type CallStatus uint8

// The stages of a call.
const (
	Finished  CallStatus = iota // the last call has finished, or there has been none
	Posted                      // it is attempted until it finishes
	Withdrawn                   // an attempt is running, but there will be no other
)

// Due reports whether the next time has come.
func (s State) Due(now time.Time) bool {
	return !s.Remaining.First.IsZero() && !s.Remaining.First.After(now)
}

// Tick makes a call if a time has come and the last call has finished.
func (s State) Tick(now time.Time) (next State, callAt time.Time) {
	s = s.realign()
	if !s.Due(now) || s.CallStatus != Finished {
		return s, time.Time{}
	}
	s.LastCallAt = s.Remaining.Latest(now)
	s.CallStatus = Posted
	return s.withTimes(s.Remaining, s.Remaining.firstAfter(now)), s.LastCallAt
}

// realign moves the next time of a calendar to the instant that the zone's rules give it now. Only an instant is stored,
// so if the rules have changed since, it is taken to stand for the calendar's nearest time.
func (s State) realign() State {
	if c := s.Remaining.Calendar; c != (Calendar{}) {
		s.Remaining.First = c.Nearest(s.Remaining.First, s.LastCallAt)
	}
	return s
}

// Finish records that the last call has finished.
func (s State) Finish(now time.Time) (next State, callAt time.Time) {
	s.CallStatus = Finished
	if s.Remaining.First.Equal(s.LastCallAt) { // a single call was canceled and set again while it ran
		s.Remaining = Rule{}
	}
	return s.Tick(now)
}

// Cancel removes all times. The caller must withdraw an unfinished call, and report it as Withdrawn while it still runs.
func (s State) Cancel() State { return State{HasRepeated: s.HasRepeated, LastCallAt: s.LastCallAt} }

// Set replaces the times with those of r. If both rules repeat and a time of the old rule is due, that time first gets its call.
func (s State) Set(r Rule, now time.Time) (next State, callAt time.Time) {
	if s.Remaining.Repeats() && r.Repeats() {
		s, callAt = s.Tick(now)
	}
	return s.replace(r, now, !callAt.IsZero()), callAt
}

// SetOnStart is like Set for a grain that is starting. Its next time may be what has activated it, and would never get a
// call if every start replaced it. Even a single call that is due is therefore made first. A schedule with the same interval
// continues, because a first time that comes from the clock would otherwise make a call at every start, or never.
func (s State) SetOnStart(r Rule, now time.Time) (next State, callAt time.Time) {
	s, callAt = s.Tick(now)
	if continues := r.Every > 0 && r.Every == s.Remaining.Every && !s.Remaining.First.IsZero(); continues {
		return s, callAt
	}
	return s.replace(r, now, !callAt.IsZero()), callAt
}

// replace returns s with the times of r. The argument called reports whether s has just made a call.
func (s State) replace(r Rule, now time.Time, justCalled bool) State {
	if !r.Repeats() {
		return s.setSingle(r, now)
	}

	earliest := s.firstUnusedTime(now) // the earliest time that may get a call
	if r.First.IsZero() {
		r.First = earliest
	}

	switch {
	case r.Calendar != Calendar{} && r.Calendar == s.Remaining.Calendar: // it is unchanged, even if the zone's rules are not
		return s
	case justCalled: // the call that was just made covers the present too, so start after now
		earliest = s.firstUnusedTime(now.Add(time.Millisecond))
	case !s.HasRepeated && r.Every > 0: // it is new
		earliest = s.firstUnusedTime(r.First)
	case s.Due(now) && r.continues(s.Remaining): // it is unchanged, so it keeps waiting for the last call
		earliest = s.firstUnusedTime(s.Remaining.First)
	}
	s.HasRepeated = true
	return s.withTimes(r, r.firstAfter(earliest.Add(-time.Millisecond)))
}

// setSingle implements replace for a rule with one time.
func (s State) setSingle(r Rule, now time.Time) State {
	switch {
	case r.First.IsZero():
		return s.withTimes(r, s.firstUnusedTime(now))
	case s.CallStatus == Posted && r.First.Equal(s.LastCallAt): // its call has already been made
		return s.withTimes(r, time.Time{})
	}
	return s.withTimes(r, r.First)
}

// firstUnusedTime returns t, or the earliest later time that cannot have had a call. Even the present may have had one, since
// LastCallAt can come from another member's clock.
func (s State) firstUnusedTime(t time.Time) time.Time {
	return timers.Later(t, s.LastCallAt.Add(time.Millisecond))
}

// withTimes returns s with the times of r that begin with first, or with none if first is zero.
func (s State) withTimes(r Rule, first time.Time) State {
	s.Remaining = Rule{}
	if !first.IsZero() {
		s.Remaining = Rule{First: first, Every: r.Every, Calendar: r.Calendar}
	}
	return s
}
