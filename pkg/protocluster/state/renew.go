package state

import (
	"context"
	"errors"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/bridge"
)

// ContinueSchedules lets a grain set a repeating schedule again, for example on every start, without repeating or
// losing a call. Pass the same first time and interval each time; a time that comes from the clock moves the schedule.
// The schedule skips the times up to that of its latest call, and a call that is running or being retried keeps its
// [MessageID]. By default, a schedule starts at the time that it is given, even if a call has already run for that time.
// [Edition2026] includes this option.
//
// Setting a schedule then costs up to two reads. The option doesn't affect [Remind]. It must follow [Durable], [Keep] or
// [KeepJournal], cannot be combined with Type.Manual, and needs a store that is an [EffectStore] and a [ReminderFinder].
func ContinueSchedules() cluster.KindOption {
	return keeperOption("ContinueSchedules", func(_ *cluster.Kind, k *keeper) error { return k.continueSchedules() })
}

func (k *keeper) continueSchedules() error {
	if _, ok := k.store.(ReminderFinder); !ok {
		return errors.New("the store does not implement state.ReminderFinder")
	}
	k.continuesSchedules = true
	return k.effects.noReplies
}

// renew returns b as the continuation of the schedule that it replaces. It neither repeats an occurrence that is done, nor
// gives one that it keeps another MessageID. If fromNow is set, b was given the zero time.
func (a *activation) renew(ctx context.Context, b booking, fromNow bool) booking {
	var old booking
	onceLater := b.Every == 0 && b.At.After(time.Now()) // setting a timeout costs no read
	if !onceLater && !a.state.draft.erase {
		var err error
		if old, err = a.latestBooking(ctx, b.Name); err != nil {
			a.replies.fail(err)
		}
	}
	running := a.replies.runningOccurrence(b.Name)
	if b.Every > 0 {
		if fromNow { // that is a new time, even if the clock has not moved since the last call
			b.At = laterOf(b.At, laterOf(old.ran, running.At).Add(time.Millisecond))
		}
		b = b.continuing(old)
	}
	if begun, ok := b.keeps(old.Appointment, running); ok && !a.state.draft.erase {
		s := a.steps.current()
		if runsItselfAgain := b.Every == 0 && s != nil && begun.occurrenceID() == s.reminder().GetId(); !runsItselfAgain {
			b.At, b.Serial = begun.At, begun.Serial
		}
	}
	b.Wake = b.At
	return b
}

// latestBooking returns the schedule with the given name as it was last set, whether or not that is saved.
func (a *activation) latestBooking(ctx context.Context, name string) (booking, error) {
	if drafted, ok := a.state.draft.reminder(name); ok {
		return drafted, nil
	}
	if waiting, ok := a.batch.reminder(name); ok {
		return waiting, nil
	}
	return a.client.findBooking(ctx, name)
}

// keeps returns an occurrence that may have begun, and whose time is one of those of b, which replaces old. It stands for any
// earlier ones, since they are overdue together.
func (b booking) keeps(old, running Appointment) (Appointment, bool) {
	due := !old.At.After(time.Now())
	if old.At.Equal(b.At) || due && b.includes(old.At) {
		return old, true
	}
	return running, b.includes(running.At)
}

// covered reports whether a call in progress stands for the next occurrence of schedule, which must then wait for its outcome.
func (rp *replier) covered(schedule Appointment) bool {
	return schedule.Every > 0 && !schedule.At.After(rp.runningOccurrence(schedule.Name).At)
}

// runningOccurrence returns the latest occurrence with the given name whose call is in progress, even if it is no longer
// stored, or else the zero Appointment.
func (rp *replier) runningOccurrence(name string) (latest Appointment) {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	for _, r := range rp.requests.byKey {
		if r.occurrence == nil || r.scheduleErased {
			continue
		}
		if r.occurrence.Name == name && r.occurrence.At.After(latest.At) {
			latest = *r.occurrence
		}
	}
	return latest
}

// waitPastDue waits until this member's clock has left the millisecond in which a repeating call is due. If the call sets its
// schedule from time.Now, that would otherwise name the occurrence itself. A test's clock, which is exactly on time, doesn't wait.
func waitPastDue(ctx actor.Context, r Appointment) {
	const maxSkew = time.Second // limits the wait
	if late := time.Since(r.At); r.Every > 0 && late != 0 && late < time.Millisecond {
		defer ctx.System().Internal(bridge.Key{}).Yield(ctx)()
		background.Sleep(ctx, min(time.Millisecond-late, maxSkew))
	}
}
