// Package callstatus holds the status of a posted call, and decides how it changes. It has no I/O, clocks or goroutines.
// [Decode] derives the status from the stored fields, and each transition returns the [Row] to store.
//
// A call is posted as Ready, or as Delayed until its time. Its receiver then calls [Call.Begin], which leads to:
//
//	Running   by default, or with a permit in its limit (package planning decides when)
//	Queued    if its method is paused or its limit has no room; it is not touched again until its offer
//	Failing   once more, without an attempt, if too many of the method's calls are being retried
//	Parked    if it has crashed too many members
//
// An attempt, which is what Running stands for, ends in one of these ways:
//
//	it succeeds        the call is deleted, in the transaction that saves its changes; so is one with a final error
//	it fails           Failing until its backoff ends, and then Begin again; Parked if its retries are used up. Waiting for
//	                   an index counts as Failing, but uses up nothing
//	it is interrupted  as before the attempt, so a Queued call keeps its position; this is not a failure
//	its member crashes as if interrupted, but the next attempt is counted in advance; if that one meets a crash too, the
//	                   call is a Suspect until its backoff ends, and then Begin again
//
// A Failing or Suspect call whose method has a queue joins the back each time. So does a Queued call that the
// leader has released because its receiver never takes it; it is Ready meanwhile. A stashed call is still Running.
// An attempt that has saved some
// changes is Parked if it fails or is interrupted, since another would repeat them. A Parked call becomes Ready when an
// operator retries it. An operator can drop a call in any status, and canceling a schedule deletes its call.
//
// An undelayed call is Blocked while an earlier undelayed call from its sender to its receiver is Queued, Running, Failing,
// a Suspect or Parked. It is Ready once that call is gone, or is stashed or has saved changes.
package callstatus

import (
	"strings"
	"time"
)

// A Status says what a posted call is waiting for.
type Status uint8

// The statuses.
const (
	Delayed Status = iota // its time
	Ready                 // its receiver
	Blocked               // an earlier call
	Queued                // its offer, because of a limit or a pause
	Running               // the end of its attempt
	Failing               // a retry
	Suspect               // the backoff after a crash; a row looks the same during the attempt, which is counted in advance
	Parked                // an operator
)

func (s Status) String() string {
	return [...]string{"delayed", "ready", "behind", "queued", "running", "failing", "suspect", "parked"}[s]
}

// A Row is what a store holds about a call: the fields of a driver.Message, and of its driver.Hold if it has one. Their
// meaning is fixed by the releases that may share the store.
type Row struct {
	ID      string
	Type    string
	ToSelf  bool // its sender is its receiver
	Due     time.Time
	Delayed bool

	// Transitions change only these.
	Wake     time.Time // the store delivers it from then on; zero if it is parked
	Attempts int       // its failures, but at least 1 if it has to block its successors, since stores look only among such rows
	Error    string    // a Failure; empty if Attempts only makes it block, and kept when an operator's retry resets Attempts
	Queued   time.Time // its position in its method's queue, or zero
	Crashes  int       // consecutive attempts that were counted in advance and have not ended
}

// Context is what a call's own rows don't show. The zero value means that nothing else is known.
type Context struct {
	Blocked bool // an earlier call blocks it
	Running bool // a member has an attempt in progress; most attempts write nothing until they end
}

// A Call is a decoded Row.
type Call struct {
	Status   Status
	Failures int     // attempts that have failed since it was posted, or since an operator retried it
	Failure  Failure // the latest one; its times are zero if the retry period has not begun
	Retried  bool    // an operator has retried it, and it has not failed since

	row Row
}

// Decode returns the call that r stands for.
func Decode(r Row, known Context, now time.Time) Call {
	c := Call{row: r, Failure: ParseFailure(r.Error), Retried: r.Attempts == 0 && r.Error != ""}
	onlyCounted := c.Failure.Cause == unended && c.Failure.Since.IsZero() && r.Attempts == 1
	if r.Error != "" && !onlyCounted {
		c.Failures = r.Attempts
	}
	if c.Retried {
		c.Failure = Failure{Cause: c.Failure.Cause}
	}
	waits := r.Wake.After(now)
	switch {
	case r.Wake.IsZero():
		c.Status = Parked
	case known.Running:
		c.Status = Running
	case known.Blocked:
		c.Status = Blocked
	case !r.Queued.IsZero():
		c.Status = Queued
	case r.Crashes > 0:
		c.Status = Suspect
	case c.Failures > 0:
		c.Status = Failing
	case c.HasSaved() && !c.Retried, r.Attempts > 0 && waits: // the second is the result of Block
		c.Status = Running
	case waits:
		c.Status = Delayed
	default:
		c.Status = Ready
	}
	return c
}

// Row returns the row that c was decoded from. Storing it again undoes the transitions since.
func (c Call) Row() Row { return c.row }

// Scheduled reports whether a schedule has posted c.
func (c Call) Scheduled() bool { return c.row.Scheduled() }

// HasSaved reports whether an attempt at c has saved changes, which another would repeat.
func (c Call) HasSaved() bool { return c.row.IsPlaceholder() }

// Scheduled reports whether a schedule has posted the call.
func (r Row) Scheduled() bool {
	return r.Delayed && r.ToSelf && MayBeScheduled(r.ID) && strings.TrimPrefix(r.Type, PlaceholderPrefix) != ReminderType
}

// ReminderType is the Type of a call that stands for a reminder. No message has it, so an earlier release keeps such a call parked.
const ReminderType = "due reminder"

// MayBeScheduled is like Row.Scheduled if only the ID is known. A schedule uses the ID of its reminder's occurrence, and only
// such an ID has a hyphen.
func MayBeScheduled(id string) bool { return strings.Contains(id, "-") }

// PlaceholderPrefix begins the Type of the row that replaces a call once an attempt has saved some of its changes.
const PlaceholderPrefix = "unfinished "

// IsPlaceholder reports whether r has replaced a call in that way.
func (r Row) IsPlaceholder() bool { return strings.HasPrefix(r.Type, PlaceholderPrefix) }

// PlaceholderSeparator follows the ID of the call in that of its positionholder.
const PlaceholderSeparator = "."

// OriginalID returns the ID with which a call was posted, given that of its row.
func OriginalID(id string) string {
	id, _, _ = strings.Cut(id, PlaceholderSeparator)
	return id
}

// MayHaveQueueEntry reports whether a store may have Queued and Crashes for the message that r was made from, which saves most
// calls a read. A queued call that v0.6.0 has stored is postponed by only an hour.
func (r Row) MayHaveQueueEntry() bool { return r.Attempts > 0 || r.Wake.Sub(r.Due) >= time.Hour }
