package memory

import (
	"cmp"
	"context"
	"iter"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
)

// A reminderTable contains the reminders of all identities. A stored reminder is replaced, and never modified.
type reminderTable struct {
	byName sortedSet[*driver.Reminder] // by identity and name
	byWake sortedSet[*driver.Reminder] // by slot, Wake, identity and name
}

func newReminderTable() (t reminderTable) {
	byName := func(a, b *driver.Reminder) int {
		return cmp.Or(compareIdentities(a.ID, b.ID), cmp.Compare(a.Name, b.Name))
	}
	t.byName.compare = byName
	t.byWake.compare = func(a, b *driver.Reminder) int {
		return cmp.Or(cmp.Compare(a.Slot, b.Slot), a.Wake.Compare(b.Wake), byName(a, b))
	}
	return t
}

// apply stores the reminders of c. If erase is set, it first deletes the earlier reminders of c.ID.
func (t *reminderTable) apply(c *driver.Change, erase bool) {
	if erase {
		for _, r := range slices.Collect(t.of(c.ID)) {
			t.put(driver.Reminder{ID: r.ID, Name: r.Name})
		}
	}
	for _, r := range c.Appointments {
		r.ID = c.ID
		t.put(r)
	}
}

// put replaces the reminder with the identity and name of r, or deletes it if r.At is zero.
func (t *reminderTable) put(r driver.Reminder) {
	if replaced, ok := t.byName.find(&r); ok {
		t.byName.remove(replaced)
		t.byWake.remove(replaced)
	}
	if !r.At.IsZero() {
		t.byName.put(&r)
		t.byWake.put(&r)
	}
}

// find returns the reminder of id with the given name, or the zero Reminder.
func (t *reminderTable) find(id cluster.Identity, name string) driver.Reminder {
	if r, ok := t.byName.find(&driver.Reminder{ID: id, Name: name}); ok {
		return *r
	}
	return driver.Reminder{}
}

// of yields the reminders of id, ordered by name.
func (t *reminderTable) of(id cluster.Identity) iter.Seq[*driver.Reminder] {
	return t.byName.ascend(&driver.Reminder{ID: id}, func(r *driver.Reminder) bool { return r.ID == id })
}

// Due implements [driver.Store].
func (s *Store) Due(ctx context.Context, slot int, until time.Time, limit int) (due []driver.Reminder, err error) {
	isDue := func(r *driver.Reminder) bool { return r.Slot == slot && !r.Wake.After(until) }
	err = s.withFaults(ctx, func() error {
		for _, r := range take(s.reminders.byWake.ascend(&driver.Reminder{Slot: slot}, isDue), limit) {
			due = append(due, *r)
		}
		return nil
	})
	return due, err
}

// FindReminder implements [driver.Store].
func (s *Store) FindReminder(ctx context.Context, id cluster.Identity, name string) (found driver.Reminder, err error) {
	err = s.withFaults(ctx, func() error {
		found = s.reminders.find(id, name)
		return nil
	})
	return found, err
}

// Settle implements [driver.Store].
func (s *Store) Settle(ctx context.Context, reminders []driver.Reminder) error {
	return s.writeWithFaults(ctx, func() error {
		for _, r := range reminders {
			if known, ok := s.reminders.byName.find(&r); ok && known.Serial == r.Serial {
				s.reminders.put(r)
			}
		}
		return nil
	})
}
