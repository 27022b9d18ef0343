package reminder

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
)

// This file decides which schedulers deliver which reminders. A delivery kind is an internal kind whose identities are the
// schedulers of one store, and its assignment is the set of the application's kinds whose reminders it delivers.
//
// Join adds a delivery kind for each store that a member's kinds use. Members that host the same kind
// must agree on its database, but cannot compare their stores. A delivery kind is therefore named after
// one of the application's kinds that use the store, whose database is the same everywhere.
//
// Members with different kinds can thus have different delivery kinds for one database. The view decides
// which of them delivers each kind's reminders.

// A persistentKind is the value of grains.StateKey in the props of a kind that has state.
type persistentKind interface {
	grains.Persistence
	inspect.StatefulKind
}

// DeliveryKinds returns the delivery kinds for a member that hosts the given kinds.
func DeliveryKinds(hosted []cluster.Kind) []cluster.Kind {
	byStore := map[any][]cluster.Kind{}
	for _, kind := range hosted {
		if kind.Props.Value(inspect.Scheduler{}) != nil {
			return nil // the application arranges the delivery
		}
		if k, ok := kind.Props.Value(grains.StateKey{}).(persistentKind); ok {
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
	s := new(assignment)
	for _, k := range kinds {
		s.kinds = append(s.kinds, k.Name)
	}

	// The schedulers must be strict if any kind is, or a stalled member could resume and write old occurrences back.
	if strict := slices.DeleteFunc(slices.Clone(kinds), isEventual); len(strict) > 0 {
		kinds = strict
	}

	first := slices.MinFunc(kinds, func(a, b cluster.Kind) int { return strings.Compare(a.Name, b.Name) })
	s.name = grains.DeliveryPrefix + first.Name
	kind := newKind(s.name, first.Props.Value(grains.StateKey{}).(persistentKind).Database().(Database), s)
	if isEventual(first) { // all members agree on the consistency of first
		cluster.Eventual()(&kind)
	}
	if killed := first.Props.Value(grains.Killed{}); killed != nil { // lets package testkit kill the schedulers with their node
		kind.Props = kind.Props.With(actor.WithValue(grains.Killed{}, killed))
	}
	return kind
}

func isEventual(k cluster.Kind) bool { return k.Internal(hooks.Key{}).IsEventual() }

// An assignment is the part of a store's reminders that one delivery kind delivers.
type assignment struct {
	name  string   // of the delivery kind
	kinds []string // this member's kinds that use the store
}

// includes reports whether the reminders of kind belong to s.
func (s *assignment) includes(node *cluster.Cluster, kind string) bool {
	if self, _ := node.Self(); self.Hosts(kind) && !slices.Contains(s.kinds, kind) {
		return false // on this member, kind uses another Store value, and so has another delivery kind
	}
	return slices.Contains(deliveryKindsOf(node.View(), kind), s.name)
}

// pollInterval returns the time between the polls of a scheduler that has nothing to send. Zero means no extra wait.
// KeepActive notifies a scheduler regularly while its partition has any reminder, so an old time of the last notification means an empty
// partition.
func (s *assignment) pollInterval(node *cluster.Cluster, notified time.Time) time.Duration {
	switch {
	case time.Since(notified) > 3*activateEvery: // the partition is empty
		return standbyEvery
	case !slices.ContainsFunc(s.kinds, func(kind string) bool { return s.includes(node, kind) }): // the assignment is empty
		return activateEvery
	}
	return 0
}

// deliveryKindsOf returns the delivery kinds of the first member that hosts kind and has any. The one
// that uses kind's database delivers its reminders. There are none while a member hosts state.Reminders or
// state.NamedReminders.
func deliveryKindsOf(view *cluster.View, kind string) (found []string) {
	for _, m := range view.Members {
		deliveryKinds := slices.DeleteFunc(slices.Clone(m.Kinds), func(k string) bool { return !grains.IsDelivery(k) })
		switch {
		case m.Status != cluster.Up:
		case len(deliveryKinds) == 0 && slices.ContainsFunc(m.Kinds, isExplicitDeliveryKind):
			return nil
		case len(found) == 0 && m.Hosts(kind):
			found = deliveryKinds
		}
	}
	return found
}

// isExplicitDeliveryKind reports whether kind has the name of state.Reminders or state.NamedReminders.
func isExplicitDeliveryKind(kind string) bool { return strings.HasPrefix(kind+"-", KindName+"-") }

// standbyEvery is how often an unused scheduler polls, and how long a scheduler waits before it takes over an overdue
// reminder outside its assignment.
const standbyEvery = 20 * time.Second

// A standby watches the reminders that are outside a scheduler's assignment. Assignments are empty while any member hosts a kind
// named "reminders", but that kind may serve another database, or be an unrelated kind of the application. The
// scheduler therefore takes over the reminders that stay overdue.
type standby map[overdueReminder]time.Time // when each was first seen

type overdueReminder struct {
	reminderKey

	wakeMs int64
}

// filterAndTrack returns the reminders in due that the scheduler should deliver: those in its assignment, and those that it takes over. It
// updates w with the others that are overdue.
func (w standby) filterAndTrack(due []driver.Reminder, now time.Time, includes func(kind string) bool, onTakeover func(kind string),
) []driver.Reminder {
	previous := maps.Clone(w)
	assignedByKind := map[string]bool{}
	clear(w)
	return slices.DeleteFunc(due, func(r driver.Reminder) bool {
		assigned, known := assignedByKind[r.ID.Kind]
		if !known {
			assigned = includes(r.ID.Kind)
			assignedByKind[r.ID.Kind] = assigned
		}
		if assigned {
			return false
		}
		if r.Wake.After(now) {
			return true // it is not overdue yet
		}

		o := overdueReminder{keyOf(r), r.Wake.UnixMilli()}
		since, seen := previous[o]
		if !seen {
			since = now
		}
		w[o] = since
		if now.Sub(since) < standbyEvery {
			return true
		}
		onTakeover(r.ID.Kind)
		return false
	})
}
