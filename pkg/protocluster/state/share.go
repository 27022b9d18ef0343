package state

import (
	"context"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/grains"
	"github.com/protocluster/workshop/pkg/protocluster/internal/inspect"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/storecall"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/sweep"
)

// Join adds a delivery kind for each store that a member's kinds use. Members that host the same kind
// must agree on its database, but cannot compare their stores. A delivery kind is therefore named after
// one of the application's kinds that use the store, whose database is the same everywhere.
//
// Members with different kinds can thus have different delivery kinds for one database. The view decides
// which of them delivers each kind's reminders.

// DeliveryKinds returns the delivery kinds for a member that hosts the given kinds. Package cluster calls it.
func (*keeper) DeliveryKinds(hosted []cluster.Kind) []cluster.Kind {
	byStore := map[any][]cluster.Kind{}
	for _, kind := range hosted {
		if kind.Props.Value(inspect.Scheduler{}) != nil {
			return nil // the application arranges the delivery
		}
		if k, ok := kind.Props.Value(grains.StateKey{}).(*keeper); ok {
			store, _ := k.Store()
			byStore[store] = append(byStore[store], kind)
		}
	}
	var added []cluster.Kind
	for _, kinds := range byStore {
		added = append(added, newDeliveryKind(kinds))
	}
	return added
}

// newDeliveryKind returns the delivery kind for kinds, which use one store.
func newDeliveryKind(kinds []cluster.Kind) cluster.Kind {
	s := new(share)
	for _, k := range kinds {
		s.kinds = append(s.kinds, k.Name)
	}
	// The schedulers must be strict if any kind is, or a paused member could write old due times back.
	if strict := slices.DeleteFunc(slices.Clone(kinds), isEventual); len(strict) > 0 {
		kinds = strict
	}
	first := slices.MinFunc(kinds, func(a, b cluster.Kind) int { return strings.Compare(a.Name, b.Name) })
	s.name = grains.DeliveryPrefix + first.Name
	kind := newSchedulerKind(s.name, first.Props.Value(grains.StateKey{}).(*keeper).store, s)
	kind.Consistency = first.Consistency // which all members agree on
	if killed := first.Props.Value(grains.Killed{}); killed != nil {
		kind.Props = kind.Props.With(actor.WithValue(grains.Killed{}, killed))
	}
	return kind
}

func isEventual(k cluster.Kind) bool { return k.Consistency == cluster.OneInTheEnd }

// A share is the part of a store's reminders that one delivery kind delivers.
type share struct {
	name  string   // of the delivery kind
	kinds []string // of this member, that use the store
}

// includes reports whether the reminders of kind belong to s.
func (s *share) includes(node *cluster.Cluster, kind string) bool {
	if self, _ := node.Self(); self.Hosts(kind) && !slices.Contains(s.kinds, kind) {
		return false // it has its own handle on the same database
	}
	return slices.Contains(deliveryKindsOf(node.View(), kind), s.name)
}

// pollInterval returns the time between the polls of a scheduler that has nothing to send. While its slot
// holds any reminder, it is nudged regularly.
func (s *share) pollInterval(node *cluster.Cluster, nudged time.Time) time.Duration {
	switch {
	case time.Since(nudged) > 3*activateEvery:
		return standbyEvery
	case !slices.ContainsFunc(s.kinds, func(kind string) bool { return s.includes(node, kind) }):
		return activateEvery
	}
	return 0
}

// deliveryKindsOf returns the delivery kinds of the first member that hosts kind and has any. The one
// that uses kind's database delivers its reminders. There are none while a member hosts [Reminders] or
// [NamedReminders].
func deliveryKindsOf(view *cluster.View, kind string) (found []string) {
	for _, m := range view.Members {
		own := slices.DeleteFunc(slices.Clone(m.Kinds), func(k string) bool { return !grains.IsDelivery(k) })
		switch {
		case m.Status != cluster.Up:
		case len(own) == 0 && slices.ContainsFunc(m.Kinds, isSchedulerKind):
			return nil
		case len(found) == 0 && m.Hosts(kind):
			found = own
		}
	}
	return found
}

func isSchedulerKind(kind string) bool { return strings.HasPrefix(kind+"-", schedulerKind+"-") }

// standbyEvery is how often an unused scheduler polls, and how long it leaves an overdue reminder to another.
const standbyEvery = 20 * time.Second

// A standby watches the reminders that are outside a scheduler's share. A kind named "reminders" may be
// for another database, or be the application's own, so the scheduler takes over any that stay overdue.
type standby map[overdue]time.Time // when each was first seen

type overdue struct {
	key

	wake int64
}

// without returns the reminders in due that the scheduler should deliver.
func (w standby) without(due []Appointment, includes func(kind string) bool, takeOver func(kind string)) []Appointment {
	now, before, shares := time.Now(), maps.Clone(w), map[string]bool{}
	clear(w)
	return slices.DeleteFunc(due, func(r Appointment) bool {
		mine, known := shares[r.ID.Kind]
		if !known {
			mine = includes(r.ID.Kind)
			shares[r.ID.Kind] = mine
		}
		if mine || r.Wake.After(now) {
			return !mine
		}
		o := overdue{keyOf(r), r.Wake.UnixMilli()}
		since, seen := before[o]
		if !seen {
			since = now
		}
		w[o] = since
		if now.Sub(since) < standbyEvery {
			return true
		}
		takeOver(r.ID.Kind)
		return false
	})
}

// slotsInUse returns the slots that are known to hold reminders. The schedulers of the others don't run, or
// rarely poll, so a service without reminders hardly reads its store.
func slotsInUse(ctx context.Context, store Store) []int {
	var used [slots]bool
	var reading sync.WaitGroup
	for group := range slices.Chunk(allSlots(), slots/slotReaders) {
		reading.Go(func() {
			for _, slot := range group {
				if storecall.Once(ctx, storecall.Timeout, func(ctx context.Context) error {
					due, err := store.Due(ctx, slot, endOfTime(), 1)
					used[slot] = len(due) > 0
					return err
				}) != nil {
					return
				}
			}
		})
	}
	reading.Wait()
	return slices.DeleteFunc(allSlots(), func(slot int) bool { return !used[slot] })
}

// slotReaders is the number of slots that slotsInUse reads at a time.
const slotReaders = 8

// endOfTime is later than any reminder.
func endOfTime() time.Time { return time.Date(9999, 12, 31, 23, 59, 59, 0, time.UTC) }

// A wakeUp records the last time that a kind started the scheduler of one slot.
type wakeUp struct {
	view *cluster.View // a scheduler stays active until the view changes
	at   time.Time
}

// wakeUps holds the latest wakeUp of each slot.
type wakeUps [slots]atomic.Pointer[wakeUp]

// wakeScheduler makes sure that the scheduler of the identity's slot is running, because the identity is
// about to save a reminder. If that fails, the next call of slotsInUse finds the reminder.
func (sc *storeClient) wakeScheduler() {
	slot, view := slotOf(sc.id), sc.node.View()
	if last := sc.woken[slot].Load(); last != nil && last.view == view && time.Since(last.at) < activateEvery {
		return
	}
	sc.woken[slot].Store(&wakeUp{view, time.Now()})
	for _, kind := range deliveryKindsOf(view, sc.id.Kind) {
		sweep.Nudge(sc.node, cluster.Identity{Kind: kind, Identity: strconv.Itoa(slot)})
	}
}
