package prefetch

import (
	"context"
	"math/bits"
	"sync/atomic"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
)

// This file lets a store answer the many FindSchedule calls of one handler from a list of all of the identity's schedules.
//
// Neither the number of calls nor that of the schedules is known in advance. So the store tries to read the list at the fourth
// call, the eighth, the sixteenth and so on, each time with a limit in proportion to the calls so far. A handler that looks up a few of
// many schedules thus reads few rows, and one that looks up all of them makes few round trips.
const (
	minCalls    = 4
	rowsPerCall = 32 // reading these costs about as much as a round trip
	maxListed   = 1 << 16
)

// Schedules is a hint for a series of FindSchedule calls, during which the identity saves nothing. The zero value is ready for use.
type Schedules struct {
	calls    atomic.Uint64
	complete atomic.Pointer[completeList]
}

// A completeList has all of the schedules that one store has for an identity.
type completeList struct {
	store  ScheduleLister
	id     cluster.Identity
	byName map[string]Schedule
}

// A Schedule is a result of FindSchedule.
type Schedule struct {
	Next   driver.Reminder
	Record driver.Schedule
}

// A ScheduleList has some of an identity's reminders and schedules, as FindSchedule would return them.
type ScheduleList struct {
	Reminders []driver.Reminder
	Records   []driver.Schedule
}

// A ScheduleLister is a store that can list schedules. It must be comparable.
type ScheduleLister interface {
	// ListSchedules returns up to limit reminders of id, and up to limit schedules.
	ListSchedules(ctx context.Context, id cluster.Identity, limit int) (ScheduleList, error)
}

type schedulesKey struct{}

// WithSchedules returns a context that carries h.
func WithSchedules(ctx context.Context, h *Schedules) context.Context {
	return context.WithValue(ctx, schedulesKey{}, h)
}

// FindSchedule returns the result of a FindSchedule call of store, or its error, and reports whether it could answer the call.
// If not, the store must look the schedule up by itself.
func FindSchedule(ctx context.Context, store ScheduleLister, id cluster.Identity, name string) (s Schedule, answered bool, err error) {
	h, _ := ctx.Value(schedulesKey{}).(*Schedules)
	if h == nil {
		return Schedule{}, false, nil
	}
	if list := h.complete.Load(); list != nil && list.store == store && list.id == id {
		return list.byName[name], true, nil
	}

	calls := h.calls.Add(1)
	limit := int(calls) * rowsPerCall
	if isPowerOfTwo := bits.OnesCount64(calls) == 1; !isPowerOfTwo || calls < minCalls || limit > maxListed {
		return Schedule{}, false, nil
	}
	list, err := store.ListSchedules(ctx, id, limit)
	if err != nil {
		return Schedule{}, true, err
	}
	if isTruncated := len(list.Reminders) == limit || len(list.Records) == limit; isTruncated {
		return Schedule{}, false, nil
	}

	byName := list.byName()
	h.complete.Store(&completeList{store: store, id: id, byName: byName})
	return byName[name], true, nil
}

func (l ScheduleList) byName() map[string]Schedule {
	byName := make(map[string]Schedule, len(l.Reminders))
	for _, r := range l.Reminders {
		byName[r.Name] = Schedule{Next: r}
	}
	for _, r := range l.Records {
		byName[r.Name] = Schedule{Next: byName[r.Name].Next, Record: r}
	}
	return byName
}
