package state

import (
	"context"
	"fmt"
	"hash/fnv"
	"math/rand/v2"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// A Reminder is a durable timer, set with [Remind] by a virtual actor whose kind has
// persistent state. When it is due, the actor receives a *Reminder message, even if the
// actor was inactive, its member crashed, or the whole cluster was down in the meantime.
//
// Delivery is at least once. A reminder is done when its handler and all continuations
// have returned and their changes are saved; there is no deadline. If any of them panics
// or responds with an error, the reminder is retried with the same ID, after a backoff that
// grows from one second to one minute. The changes of a failed attempt are saved unless the kind
// has [RollbackOnError]. An error that is marked [Final] is not retried.
type Reminder struct {
	// Name identifies the reminder within its identity. Setting a reminder replaces any
	// earlier one with the same name. The default, an empty name, is valid. Names that begin
	// with "protocluster-call " are reserved.
	Name string
	// At is the due time, truncated to milliseconds. The zero value means now. A reminder
	// that is due within two seconds may arrive up to a second late.
	At time.Time
	// Every is the interval at which the reminder repeats until it is canceled with Forget.
	// It must be at least a second. Zero means that the reminder fires once.
	Every time.Duration
	// EachMissed delivers every missed occurrence of a repeating reminder, in order. By
	// default, missed occurrences are combined into one.
	EachMissed bool
	// ID identifies one occurrence, and stays the same when it is retried. Remind ignores it.
	ID string
}

// Remind sets a reminder for the current virtual actor. The reminder is saved in the same
// transaction as the handler's other changes. If r is invalid, the caller receives an error
// regardless of the handler's reply.
//
// A reminder can take effect twice. A typed grain should use the Schedule methods of its generated
// client instead, whose calls take effect once; see grain.Schedule.
func Remind(ctx context.Context, r Reminder) {
	if a := modifying(ctx, "Remind"); a != nil {
		defer a.drafting.Unlock()
		if isScheduledCall(r.Name) {
			a.steps.reject(fmt.Errorf("the reminder name %.50q is reserved for scheduled calls; put your own prefix before it", r.Name))
			return
		}
		if err := r.validate(); err != nil {
			a.steps.reject(err)
			return
		}
		a.state.setReminder(booking{Appointment: a.client.book(r)})
	}
}

// book returns the row that stores r, which must be valid.
func (sc *storeClient) book(r Reminder) Appointment {
	if r.At.IsZero() {
		r.At = time.Now()
	}
	booked := sc.appointment(r.Name, r.At.Truncate(time.Millisecond), r.Every.Truncate(time.Millisecond))
	booked.Each = r.EachMissed
	return booked
}

// appointment returns a new reminder that is about to be saved. If at is zero, it cancels the one with that name.
func (sc *storeClient) appointment(name string, at time.Time, every time.Duration) Appointment {
	if at.IsZero() {
		return Appointment{ID: sc.id, Name: name}
	}
	sc.warnIfNotServed()
	sc.wakeScheduler()
	return Appointment{ID: sc.id, Name: name, Serial: newSerial(), Slot: slotOf(sc.id), At: at, Wake: at, Every: every}
}

// newSerial returns an Appointment.Serial other than zero, which is that of a cancellation.
func newSerial() uint64 { return 1 + rand.Uint64N(1<<63-1) }

// Forget cancels the current virtual actor's reminder with the given name, if there is one.
// Once the cancellation is saved, the reminder does not fire.
func Forget(ctx context.Context, name string) {
	if a := modifying(ctx, "Forget"); a != nil {
		defer a.drafting.Unlock()
		if !isScheduledCall(name) { // Remind cannot have set it
			a.state.cancelReminder(name)
		}
	}
}

// maxYear is the last year that every store can represent.
const maxYear = 9999

func (r Reminder) validate() error {
	switch year := r.At.Year(); {
	case len(r.Name) > maxNameBytes || !utf8.ValidString(r.Name) || strings.ContainsRune(r.Name, 0):
		return fmt.Errorf("invalid reminder name %.50q; use valid UTF-8 without NUL bytes, and at most %d bytes", r.Name, maxNameBytes)
	case r.Every != 0 && r.Every < time.Second:
		return fmt.Errorf("reminder %q repeats every %v; the minimum is one second, so use a timer instead", label(r.Name), r.Every)
	case r.At.IsZero():
	case year < 1970, year > maxYear:
		return fmt.Errorf("reminder %q is due in the year %d; use a year from 1970 to 9999", label(r.Name), year)
	}
	return nil
}

// deferDueReminders removes and returns the unsaved reminders that would replace one that
// is due. The stored reminder may be what activated the actor. If the *actor.Started handler
// replaced it on every activation, it would never fire.
func (w *workingCopy) deferDueReminders(ctx context.Context) (deferred []booking, err error) {
	if w.version == 0 || w.draft.erase {
		return nil, nil // no reminders are stored
	}
	w.draft.reminders = slices.DeleteFunc(lastOfEach(w.draft.reminders, reminderName), func(r booking) bool {
		planned := w.client.continuesSchedules && isScheduledCall(r.Name) // the planner has made the call
		if r.At.IsZero() || planned || err != nil {
			return false
		}
		var stored Appointment
		stored, err = w.client.findReminder(ctx, r.Name)
		due := !stored.At.IsZero() && time.Until(stored.At) < lookahead
		if due {
			if isScheduledCall(r.Name) && r.At.Equal(stored.At) {
				r.Serial = stored.Serial // it is the same occurrence
			}
			deferred = append(deferred, r)
		}
		return due
	})
	return deferred, err
}

// findReminder returns the stored reminder with the given name, or the zero Appointment.
// Unless the store is a ReminderFinder, it finds only reminders that are due soon.
func (sc *storeClient) findReminder(ctx context.Context, name string) (found Appointment, err error) {
	err = sc.call(ctx, func(ctx context.Context) (err error) {
		if finder, ok := sc.store.(ReminderFinder); ok {
			found, err = finder.FindReminder(ctx, sc.id, name)
			return err
		}
		for limit := 2 * maxRecent; ; limit *= 4 {
			due, err := sc.store.Due(ctx, slotOf(sc.id), time.Now().Add(maxRetryDelay), limit)
			if i := slices.IndexFunc(due, func(r Appointment) bool { return r.ID == sc.id && r.Name == name }); i >= 0 {
				found = due[i]
				return err
			}
			if err != nil || len(due) < limit {
				return err
			}
		}
	})
	return found, err
}

// slots is the number of partitions of the reminders. Each reminder's slot is stored, so
// the number cannot change.
const slots = 32

func slotOf(id cluster.Identity) int {
	h := fnv.New32a()
	_, _ = h.Write([]byte(id.String())) // never fails
	return int(h.Sum32() % slots)
}

// occurrenceID returns the Reminder.ID of r's next occurrence.
func (r Appointment) occurrenceID() string { return fmt.Sprintf("%x-%x", r.Serial, r.At.UnixMilli()) }

// next returns r advanced to its following occurrence. At is zero if there is none.
func (r Appointment) next(now time.Time) Appointment {
	if r.Every == 0 {
		r.At = time.Time{}
		return r
	}
	if !r.Each {
		r.At = r.lastBy(now)
	}
	r.At = r.At.Add(r.Every)
	r.Wake = r.At
	return r
}

// lastBy returns the last due time of r that is not after t, or r.At if there is none.
func (r Appointment) lastBy(t time.Time) time.Time {
	if r.Every == 0 || t.Before(r.At) {
		return r.At
	}
	return r.At.Add(t.Sub(r.At).Truncate(r.Every))
}

func laterOf(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}
