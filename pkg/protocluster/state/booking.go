package state

import (
	"context"
	"fmt"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/state/internal/digest"
)

// A booking is a reminder together with how far it has run.
//
// An Appointment has no field for that, so with ContinueSchedules each save of a repeating schedule also stores a Reply, its
// receipt. Every EffectStore can keep one without a migration, and earlier releases ignore it.
type booking struct {
	Appointment

	// These are zero until a call has completed, and unless this is a repeating scheduled call. Invariant: ran <= done < At.
	ran  time.Time // the latest due time of a completed call, or of the replacement that it absorbed
	done time.Time // completed calls stand for every time up to this one, including missed ones
}

const (
	receiptType   = "schedule-done" // the Payload.Type of a receipt
	receiptFormat = "%d %d"         // its data: ran and done, in Unix milliseconds
	// receiptGrace is how long a receipt outlasts the next two due times. Canceling a schedule leaves its receipt to expire.
	receiptGrace = 24 * time.Hour
)

// receiptKey returns the key of a schedule's receipt. No idempotency key has the first byte.
func receiptKey(name string) string { return digest.Of([]byte("\xff" + name)) }

// receipt returns the row that stores b.ran and b.done. It names the occurrence, because a member without receipts may replace that.
func (b booking) receipt() Reply {
	expires := b.At.Add(b.Every).Add(receiptGrace)
	if expires.UTC().Year() > maxYear {
		expires = b.At
	}
	return Reply{Key: receiptKey(b.Name), Request: digest.Of([]byte(b.occurrenceID())), Expires: expires,
		Payload: Payload{Type: receiptType, Data: fmt.Appendf(nil, receiptFormat, b.ran.UnixMilli(), b.done.UnixMilli())}}
}

// addBookings adds the rows that store bookings to c.
func (sc *storeClient) addBookings(c *Change, bookings []booking) {
	for _, b := range bookings {
		c.Appointments = append(c.Appointments, b.Appointment)
		if sc.continuesSchedules && b.Every > 0 && isScheduledCall(b.Name) {
			c.Replies = append(c.Replies, b.receipt())
		}
	}
}

// findBooking returns the stored schedule with the given name, or the zero booking. One without a receipt counts as having
// run one interval before it is due, if that time has passed.
func (sc *storeClient) findBooking(ctx context.Context, name string) (b booking, err error) {
	if b.Appointment, err = sc.findReminder(ctx, name); err != nil || b.Every == 0 {
		return b, err
	}
	want := b.receipt()
	stored, err := sc.findReply(ctx, want.Key)
	var ran, done int64
	if _, invalid := fmt.Sscanf(string(stored.Payload.Data), receiptFormat, &ran, &done); invalid == nil && stored.Request == want.Request {
		b.ran, b.done = time.UnixMilli(ran), time.UnixMilli(done)
	} else if previous := b.At.Add(-b.Every); previous.Before(time.Now()) {
		b.ran, b.done = previous, previous
	}
	return b, err
}

// continuing returns b, which must repeat, as the replacement of old.
func (b booking) continuing(old booking) booking {
	b.ran = old.ran
	if catchesUp := b.At.After(old.ran) && !b.At.After(old.done); catchesUp {
		return b.after(b.At.Add(-time.Millisecond))
	}
	return b.after(old.done)
}

// without returns what is left of b once the occurrence o is done. Since o began, b may have replaced its schedule.
func (b booking) without(o Appointment, now time.Time) booking {
	if b.Every == 0 {
		if b.occurrenceID() == o.occurrenceID() {
			b.At = time.Time{}
		}
		return b
	}
	completed := booking{ran: laterOf(b.ran, o.At), done: o.lastBy(now)}
	if !b.At.After(o.At) {
		b.Serial = newSerial() // the scheduler's own update then has no effect
		completed.done = laterOf(completed.done, b.lastBy(now))
	}
	return b.continuing(completed)
}

// after returns b without its due times up to and including done. It must repeat.
func (b booking) after(done time.Time) booking {
	b.done = laterOf(b.done, done)
	if !b.At.After(b.done) {
		b.At = b.lastBy(b.done).Add(b.Every)
		b.Wake = b.At
	}
	return b
}

// lastBy returns the last due time of r that is not after t, or r.At if there is none.
func (r Appointment) lastBy(t time.Time) time.Time {
	if r.Every == 0 || t.Before(r.At) {
		return r.At
	}
	return r.At.Add(t.Sub(r.At).Truncate(r.Every))
}

// includes reports whether t is one of the due times of r.
func (r Appointment) includes(t time.Time) bool { return r.lastBy(t).Equal(t) }

func laterOf(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}
