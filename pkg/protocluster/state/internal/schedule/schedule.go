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

// after returns the first time of r that is after t, or zero if there is none.
func (r Rule) after(t time.Time) time.Time {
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

// continues reports whether r has the same times as rest from rest.First on, so that setting r changes nothing.
func (r Rule) continues(rest Rule) bool {
	return r.Every == rest.Every && r.Calendar == rest.Calendar && r.after(rest.First.Add(-time.Millisecond)).Equal(rest.First)
}

// A State is the state of one schedule. The zero value is a schedule that has never been set, or has been erased.
//
// Its methods return the next state, and the time that a new call is for, or zero if they make no call.
type State struct {
	// Rest holds the times that have had no call yet. Rest.First is the next one, or zero if there is none.
	// Invariant: if Rest repeats, Rest.First is after Last.
	Rest     Rule
	Repeated bool      // it has been set to repeat, so it is not new, even if it is canceled
	Last     time.Time // the time that the latest call was for
	Call     Progress  // how far the latest call has come
}

// Progress is how far a call has come.
type Progress uint8

// The stages of a call.
const (
	Finished  Progress = iota // the last call has finished, or there has been none
	Posted                    // it is attempted until it finishes
	Withdrawn                 // an attempt is running, but there will be no other
)

// Due reports whether the next time has come.
func (s State) Due(now time.Time) bool { return !s.Rest.First.IsZero() && !s.Rest.First.After(now) }

// Tick makes a call if a time has come and the last call has finished.
func (s State) Tick(now time.Time) (next State, call time.Time) {
	s = s.realign()
	if !s.Due(now) || s.Call != Finished {
		return s, time.Time{}
	}
	s.Last = s.Rest.Latest(now)
	s.Call = Posted
	return s.from(s.Rest, s.Rest.after(now)), s.Last
}

// realign moves the next time of a calendar to the instant that the zone's rules give it now. Only an instant is stored,
// so if the rules have changed since, it is taken to stand for the calendar's nearest time.
func (s State) realign() State {
	if c := s.Rest.Calendar; c != (Calendar{}) {
		s.Rest.First = c.Nearest(s.Rest.First, s.Last)
	}
	return s
}

// Finish records that the last call has finished.
func (s State) Finish(now time.Time) (next State, call time.Time) {
	s.Call = Finished
	if s.Rest.First.Equal(s.Last) { // a single call was canceled and set again while it ran
		s.Rest = Rule{}
	}
	return s.Tick(now)
}

// Cancel removes all times. The caller must withdraw an unfinished call, and report it as Withdrawn while it still runs.
func (s State) Cancel() State { return State{Repeated: s.Repeated, Last: s.Last} }

// Set replaces the times with those of r. If both rules repeat and a time of the old rule is due, that time first gets its call.
func (s State) Set(r Rule, now time.Time) (next State, call time.Time) {
	if s.Rest.Repeats() && r.Repeats() {
		s, call = s.Tick(now)
	}
	return s.replace(r, now, !call.IsZero()), call
}

// SetOnStart is like Set for a grain that is starting. Its next time may be what has activated it, and would never get a
// call if every start replaced it. Even a single call that is due is therefore made first. The zero time continues a schedule
// with the same interval, which would otherwise make a call at every start.
func (s State) SetOnStart(r Rule, now time.Time) (next State, call time.Time) {
	s, call = s.Tick(now)
	if continues := r.First.IsZero() && r.Every > 0 && r.Every == s.Rest.Every && !s.Rest.First.IsZero(); continues {
		return s, call
	}
	return s.replace(r, now, !call.IsZero()), call
}

// replace returns s with the times of r. The argument called reports whether s has just made a call.
func (s State) replace(r Rule, now time.Time, called bool) State {
	if !r.Repeats() {
		return s.setSingle(r, now)
	}

	ahead := s.unusedFrom(now) // the earliest time that may get a call
	if r.First.IsZero() {
		r.First = ahead
	}

	switch {
	case r.Calendar != Calendar{} && r.Calendar == s.Rest.Calendar: // it is unchanged, even if the zone's rules are not
		return s
	case called: // the call that was just made covers the present too, so start after now
		ahead = s.unusedFrom(now.Add(time.Millisecond))
	case !s.Repeated && r.Every > 0: // it is new
		ahead = s.unusedFrom(r.First)
	case s.Due(now) && r.continues(s.Rest): // it is unchanged, so it keeps waiting for the last call
		ahead = s.unusedFrom(s.Rest.First)
	}
	s.Repeated = true
	return s.from(r, r.after(ahead.Add(-time.Millisecond)))
}

// setSingle implements replace for a rule with one time.
func (s State) setSingle(r Rule, now time.Time) State {
	switch {
	case r.First.IsZero():
		return s.from(r, s.unusedFrom(now))
	case s.Call == Posted && r.First.Equal(s.Last): // its call has already been made
		return s.from(r, time.Time{})
	}
	return s.from(r, r.First)
}

// unusedFrom returns t, or the earliest later time that cannot have had a call. Even the present may have had one, since
// Last can come from another member's clock.
func (s State) unusedFrom(t time.Time) time.Time { return laterOf(t, s.Last.Add(time.Millisecond)) }

// from returns s with the times of r that begin with first, or with none if first is zero.
func (s State) from(r Rule, first time.Time) State {
	s.Rest = Rule{}
	if !first.IsZero() {
		s.Rest = Rule{First: first, Every: r.Every, Calendar: r.Calendar}
	}
	return s
}

func laterOf(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}
