package contract_test

import (
	"cmp"
	"slices"
	"time"
	_ "time/tzdata" // for the zone of the calendar

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/timers"
)

// This file judges a schedule that is set again by the table in docs/reference/messages.md. It shares no code with the library.

// A timetable gives the times of a schedule, from the start of its history. Without an interval, they are 02:30 in Zurich.
type timetable struct{ first, every time.Duration }

var timetables = map[string]timetable{
	"every10": {-40 * time.Second, 10 * time.Second},
	"every20": {-40 * time.Second, 20 * time.Second},
	"later":   {35 * time.Second, 20 * time.Second},
	"nightly": {},
}

// canceled takes the place of a key of timetables.
const canceled = "canceled"

// nights returns the times for 02:30 in Zurich from the night in which the clocks change, or nil if they don't.
func nights(s setup) []time.Time {
	utc := func(month time.Month, day, hour, minute int) time.Time {
		return time.Date(2000, month, day, hour, minute, 0, 0, time.UTC)
	}
	return map[setup][]time.Time{
		spring: {utc(time.March, 26, 1, 0), utc(time.March, 27, 0, 30)},      // at 01:00 UTC, 02:00 becomes 03:00
		autumn: {utc(time.October, 29, 0, 30), utc(time.October, 30, 1, 30)}, // at 01:00 UTC, 03:00 becomes 02:00
	}[s]
}

// setting returns the shape that gives the named timetable to the schedule of call a.
func setting(name string) shape {
	return shape{everyRun: true, special: true, handle: func(h handler) (err error) {
		h.note(func(r *run) { r.sets = name })
		own, request := clientOf(h.ctx.Cluster(), h.id), wrapperspb.String(callName(0))
		switch table := timetables[name]; {
		case name == canceled:
			err = grain.Unschedule(h.ctx, own, do, request)
		case table.every == 0:
			err = grain.ScheduleOn(h.ctx, own, do, request, grain.Calendar{Cron: "30 2 * * *", Zone: "Europe/Zurich"})
		default:
			err = grain.Schedule(h.ctx, own, do, request, h.due(0).Add(table.first), table.every)
		}
		return cmp.Or(err, h.write())
	}}
}

// A slot is a time that may get a call.
type slot struct {
	due    time.Time
	from   time.Time // when the call can first be made
	until  time.Time // when a later time, a change or a cancellation takes its place, or the history ends
	merges bool      // it is a later time that takes its place
}

// slots applies the table's first three rows to the saved settings of the schedule.
func (t *trace) slots() (slots []slot) {
	settings := t.runsWhere(func(r *run) bool { return r.sets != "" && r.isSaved() })
	settings = slices.CompactFunc(settings, func(a, b *run) bool { return a.sets == b.sets }) // unchanged: nothing changes
	isNew := true
	for i, r := range settings {
		if r.sets == canceled {
			continue
		}
		end := t.end
		if i+1 < len(settings) {
			end = settings[i+1].at
		}
		times := t.timesOf(timetables[r.sets], end)
		ahead, _ := slices.BinarySearchFunc(times, r.at, time.Time.Compare)
		if isNew && timetables[r.sets].every > 0 { // one call now for the times that have passed; a calendar has no first time
			ahead = max(ahead-1, 0)
		}
		isNew = false
		for j := ahead; j < len(times); j++ {
			s := slot{due: times[j], from: timers.Later(times[j], r.at), until: end}
			if s.merges = j+1 < len(times); s.merges {
				s.until = times[j+1]
			}
			slots = append(slots, s)
		}
	}
	return slots
}

// timesOf returns the times of table that are not after end.
func (t *trace) timesOf(table timetable, end time.Time) (times []time.Time) {
	if table.every == 0 {
		return slices.DeleteFunc(nights(t.setup), func(at time.Time) bool { return at.After(end) })
	}
	for at := t.start.Add(table.first); !at.After(end); at = at.Add(table.every) {
		times = append(times, at)
	}
	return times
}

// followsTable checks the calls of the schedule of call a.
func followsTable(t *trace, require requireFunc) {
	attempts := slices.DeleteFunc(slices.Clone(t.attempts), func(a *attempt) bool { return a.call != 0 })
	slots := t.slots()
	for i, a := range attempts {
		isItsSlot := func(s slot) bool { return s.due.Equal(a.due) }
		require(slices.ContainsFunc(slots, isItsSlot) && !a.at.Before(a.due), "%v is for %s, which is not due", a, clock(a.due))
		require(len(t.effects(a.operation)) <= 1, "one time took effect as %v", t.effects(a.operation))
		canceler := t.canceler(a.due)
		require(canceler == nil || !canceler.isSavedBy(a.began), "%v began after %v had canceled its schedule", a, canceler)
		require(t.isSettled(a.operation) || canceler != nil, "the call of %v is lost", a)
		for _, earlier := range attempts[:i] {
			require(earlier.due.Equal(a.due) == (earlier.id == a.id), "%v and %v disagree in their times or their IDs", earlier, a)
			if earlier.id == a.id {
				continue
			}
			require(earlier.due.Before(a.due) && !earlier.ended.After(a.at), "%v overlaps with the call of %v", earlier, a)
			overtaken := func(s slot) bool { return isItsSlot(s) && s.merges && s.until.Before(earlier.ended) }
			require(!slices.ContainsFunc(slots, overtaken), "%v is for %s, but a later time was overdue with that", a, clock(a.due))
		}
	}
	for _, s := range slots {
		called := slices.ContainsFunc(attempts, func(a *attempt) bool { return a.due.Equal(s.due) })
		require(called || !t.mustBeCalled(s, attempts), "the time %s got no call", clock(s.due))
	}
}

// canceler returns the first saved run that has canceled the schedule since the time due, or nil.
func (t *trace) canceler(due time.Time) *run {
	if runs := t.runsWhere(func(r *run) bool { return r.sets == canceled && !r.at.Before(due) && r.isSaved() }); len(runs) > 0 {
		return runs[0]
	}
	return nil
}

// mustBeCalled reports whether s has lasted long enough for a call, after waiting for the last call and for the end of the fault.
func (t *trace) mustBeCalled(s slot, attempts []*attempt) bool {
	const reaction = 2 * time.Second // to a time that has come, or to the end of the last call
	ready := s.from
	for _, a := range attempts {
		if !a.due.Before(s.due) {
			continue
		}
		ready = timers.Later(ready, timers.Later(a.at, a.ended))
		if by := t.canceler(a.due); by != nil && !t.isSettled(a.operation) { // it was waiting for a retry until then
			ready = timers.Later(ready, by.at)
		}
	}
	if t.isDisturbed(ready) || t.isDisturbed(ready.Add(reaction)) {
		ready = t.faultAt.Add(recovery)
	}
	return s.until.Sub(ready) > reaction
}
