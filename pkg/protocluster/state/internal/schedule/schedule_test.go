package schedule_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/state/internal/schedule"
)

// The histories run on a clock of whole minutes, and never pass horizon.
const horizon = 20

func minute(n int) time.Time { return time.Date(2030, 1, 1, 0, n, 0, 0, time.UTC) }

// A rule is a schedule.Rule together with its times, listed without the package's arithmetic.
type rule struct {
	schedule.Rule

	times []int
}

func every(first, interval int) rule {
	r := rule{First: minute(first), Every: time.Duration(interval) * time.Minute}
	for t := first; t <= horizon; t += interval {
		r.times = append(r.times, t)
	}
	return r
}

func rules() []rule {
	return []rule{every(0, 2), every(1, 2), every(0, 3), every(4, 2),
		{schedule.Rule{Calendar: schedule.Calendar{Cron: "*/4 * * * *", Zone: "UTC"}}, every(0, 4).times}}
}

// A world is a schedule, and what the table in the manual says that it should do.
type world struct {
	state schedule.State
	now   int

	owed       []int // the times that are yet to get a call, alone or together
	last       int   // the time of the latest call, or -1
	unfinished bool
	known      bool // it is not new
}

// want checks that the schedule has made a call if, and only if, one is due and may start.
func (w *world) want(call time.Time, mayStart bool) error {
	var want time.Time
	if due, _ := slices.BinarySearch(w.owed, w.now+1); due > 0 && mayStart && !w.unfinished {
		if w.owed[due-1] <= w.last {
			return fmt.Errorf("minute %d gets a second call", w.owed[due-1])
		}
		w.last, w.owed, w.unfinished = w.owed[due-1], w.owed[due:], true
		want = minute(w.last)
	}
	if !call.Equal(want) {
		return fmt.Errorf("call for %v, want %v", call, want)
	}
	return nil
}

func (w *world) set(r rule, onStart bool) error {
	var call time.Time
	samePace := r.Every == w.state.Remaining.Every && r.Calendar == w.state.Remaining.Calendar
	if onStart {
		w.state, call = w.state.SetOnStart(r.Rule, minute(w.now))
	} else {
		w.state, call = w.state.Set(r.Rule, minute(w.now))
	}
	err := w.want(call, true)
	from, unchanged := w.now, samePace && len(w.owed) > 0 && slices.Contains(r.times, w.owed[0])
	switch waiting := len(w.owed) > 0 && w.owed[0] <= w.now; {
	case samePace && r.Every == 0: // the same calendar
		return err
	case samePace && onStart && len(w.owed) > 0: // a start continues the same interval
		return err
	case !call.IsZero():
		from = w.now + 1
	case !w.known && r.Every > 0:
		from = 0
	case waiting && unchanged:
		from = w.owed[0]
	}
	first, _ := slices.BinarySearch(r.times, max(from, w.last+1))
	w.owed, w.known = r.times[first:], true
	return err
}

type event struct {
	name  string
	apply func(w *world) error
}

func events() []event {
	all := []event{
		{"wait 1", func(w *world) error { w.now++; return nil }},
		{"wait 3", func(w *world) error { w.now += 3; return nil }},
		{"tick", func(w *world) error {
			next, call := w.state.Tick(minute(w.now))
			w.state = next
			return w.want(call, true)
		}},
		{"finish", func(w *world) error {
			if !w.unfinished {
				return nil
			}
			next, call := w.state.Finish(minute(w.now))
			w.state, w.unfinished = next, false
			return w.want(call, true)
		}},
		{"cancel", func(w *world) error { w.state, w.owed, w.unfinished = w.state.Cancel(), nil, false; return nil }},
		{"cancel during an attempt", func(w *world) error {
			if w.state, w.owed = w.state.Cancel(), nil; w.unfinished {
				w.state.CallStatus = schedule.Withdrawn
			}
			return nil
		}},
		{"erase", func(w *world) error { *w = world{now: w.now, last: -1}; return nil }},
	}
	for i, r := range rules() {
		all = append(all, event{fmt.Sprint("set rule ", i), func(w *world) error { return w.set(r, false) }},
			event{fmt.Sprint("start with rule ", i), func(w *world) error { return w.set(r, true) }})
	}
	return all
}

// Every history of a repeating schedule within the horizon follows the table.
func TestState_AllHistories(t *testing.T) {
	type visit struct {
		world
		history []string
	}
	all, seen := events(), map[string]bool{}
	for queue := []visit{{last: -1}}; len(queue) > 0; queue = queue[1:] {
		for _, e := range all {
			v := visit{queue[0].world, append(slices.Clip(queue[0].history), e.name)}
			err := e.apply(&v.world)
			if next := v.state.Remaining.First; err == nil && len(v.owed) > 0 != !next.IsZero() ||
				len(v.owed) > 0 && !next.Equal(minute(v.owed[0])) {
				err = fmt.Errorf("the next time is %v, want the first of %v", next, v.owed)
			}
			if err != nil {
				t.Fatalf("after %q: %v", v.history, err)
			}
			if key := fmt.Sprint(v.world); !seen[key] && v.now <= horizon-8 {
				seen[key], queue = true, append(queue, v)
			}
		}
	}
	if len(seen) < 1000 {
		t.Errorf("visited only %d states", len(seen))
	}
}

func TestState_SingleCalls(t *testing.T) {
	now, at := minute(5), func(n int) schedule.Rule { return schedule.Rule{First: minute(n)} }
	for name, tc := range map[string]struct {
		state schedule.State
		rule  schedule.Rule
		want  time.Time // of the call once the last one has finished
	}{
		"in the past":                {schedule.State{}, at(1), minute(1)},
		"now":                        {schedule.State{}, schedule.Rule{}, now},
		"pushed back when it is due": {schedule.State{Remaining: at(4)}, at(9), time.Time{}},
		"the next of a chain":        {schedule.State{LastCallAt: minute(1), CallStatus: schedule.Posted}, at(2), minute(2)},
		"again while unfinished":     {schedule.State{LastCallAt: minute(1), CallStatus: schedule.Posted}, at(1), time.Time{}},
		"again while withdrawn":      {schedule.State{LastCallAt: minute(1), CallStatus: schedule.Withdrawn}, at(1), time.Time{}},
	} {
		s, early := tc.state.Set(tc.rule, now)
		if _, call := s.Finish(now); !early.IsZero() || !call.Equal(tc.want) {
			t.Errorf("%s: calls for %v and %v, want only one for %v", name, early, call, tc.want)
		}
	}
}

// A member whose clock is behind must not give a time a second call.
func TestState_SetOnASlowClock(t *testing.T) {
	r := every(0, 2).Rule
	s, _ := schedule.State{}.Set(r, minute(0))
	s, _ = s.Tick(minute(2))
	if s, _ = s.Cancel().Set(r, minute(1)); !s.Remaining.First.Equal(minute(4)) {
		t.Errorf("the next time is %v, want minute 4", s.Remaining.First)
	}
}
