package persistence

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/statepb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/commit"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/outbox"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/storeclient"
)

// A timing measures, for the dashboard, how long an activation takes to load, encode and save its state. The activation's parts call it
// around that work, and it passes the durations to the dashboard's reporter on this node. It has no effect on the saves.
//
// It is nil on a node without a reporter. Its methods then do nothing, except for reportRead, which is not called.
type timing struct {
	timers    inspect.Timers // the reporter
	timer     inspect.Timer  // the reporter's record of this activation; nil until the state is loaded
	loadBegan time.Time      // when the activation began to load

	storeTime       atomic.Int64  // the nanoseconds that the activation has spent in calls to the store
	savepointTime   time.Duration // the time that the running step has spent on setting its savepoint
	handlerHasSaved bool          // the running handler has already saved changes, by calling state.Save
	consumedCount   int           // the number of IDs that reportConsumed has last reported
}

func newTiming(ctx actor.Context) *timing {
	if timers, ok := ctx.Value(inspect.TimersKey{}).(inspect.Timers); ok {
		return &timing{timers: timers, loadBegan: time.Now()}
	}
	return nil
}

// timeOutsideStore reads a stopwatch that has run since the load began, except during calls to the store. The difference between two
// readings is therefore the time that the activation has spent on its own work.
func (t *timing) timeOutsideStore() time.Duration {
	if t == nil {
		return 0
	}
	return time.Since(t.loadBegan) - time.Duration(t.storeTime.Load())
}

// reportLoad reports how long the activation has taken to read its state, and to decode it.
func (t *timing) reportLoad(ctx actor.Context) {
	if t != nil {
		t.timer = t.timers.Timer(ctx)
		t.timer.Read(time.Duration(t.storeTime.Load()), t.timeOutsideStore())
	}
}

// reportVersion reports the version of the record that the activation has loaded, or is about to write.
func (t *timing) reportVersion(version uint64) {
	if t != nil && t.timer != nil {
		t.timer.AtVersion(version)
	}
}

// reportRead records a read from the store that began at the given time and ends now.
func (t *timing) reportRead(began time.Time) {
	took := time.Since(began)
	t.storeTime.Add(int64(took))
	if t.timer != nil { // the reads of the load are reported together, by reportLoad
		t.timer.Read(took, 0) // no time is counted for decoding
	}
}

// addEncoding records the time that a step has spent on copying or encoding the state for its savepoint. The argument readingBefore is
// the result of timeOutsideStore before that work.
func (t *timing) addEncoding(readingBefore time.Duration) {
	if t != nil {
		t.savepointTime += t.timeOutsideStore() - readingBefore
	}
}

// reportStepEnd is called once a stepFinisher has compared and encoded a step's changes, and has put them into finished. The argument
// readingBefore is the result of timeOutsideStore before that work. handlerContinues is set if the step has ended by calling state.Save.
func (t *timing) reportStepEnd(readingBefore time.Duration, finished *finishedStep, handlerContinues bool) {
	if t == nil {
		return
	}

	// The work before and after the handler is reported together, as the step's encoding time.
	finishingTime := t.timeOutsideStore() - readingBefore
	t.timer.Encoded(max(t.savepointTime+finishingTime, 0))
	t.savepointTime = 0

	// A handler that calls state.Save can save several times in one run. The reporter is told which saves follow an earlier one, so mark
	// finished for reportSaveTime, and remember this save for the handler's next step.
	finished.savesAgain = t.handlerHasSaved
	hasSaved := t.handlerHasSaved || !finished.empty()
	t.handlerHasSaved = handlerContinues && hasSaved
}

// reportConsumed reports the posted messages that a Manual kind has handled, and whose rows remain until it saves.
func (t *timing) reportConsumed(ids []string) {
	if t != nil && len(ids) != t.consumedCount {
		t.consumedCount = len(ids)
		t.timer.Consumed(ids)
	}
}

// reportFailure reports the error of res, if a posted message or a reminder has failed. The function reminderMessage converts a reminder
// to the type that its handler receives.
func (t *timing) reportFailure(res *result, reminderMessage func(*statepb.Reminder) any) {
	if t == nil || res.cause == nil {
		return
	}

	msg := res.msg
	switch {
	case !msg.arrival.IsPostedOrReminder(), errors.Is(res.cause, errPanicked):
		// The reporter sees panics and the errors of other messages by itself.
	case res.interrupted:
		// The library has canceled the message, which is no failure.
	case msg.arrival == commit.Posted:
		t.timer.Failed(msg.arrivalCtx.Method(), msg.posted.Decoded(), res.cause)
	default:
		t.timer.Failed(msg.arrivalCtx.Method(), reminderMessage(nil), res.cause) // the reporter needs only the message's type
	}
}

// saveAndTime calls saver.save, and tells the reporter when the save begins and ends.
func (b *batch) saveAndTime(ctx context.Context, toSave *changes, pacing storeclient.Pacing) error {
	if t := b.timing; t != nil {
		t.timer.Saving(toSave.rowCounts())
		defer func() {
			t.storeTime.Add(int64(b.saver.lastDuration))

			// If the actor itself saves while a step is running, the handler has waited for the save, as in state.Save.
			handlerWaited := b.onActorGoroutine() && b.replier.currentStep != nil
			t.timer.Ended(b.saver.lastDuration, handlerWaited)
		}()
	}
	return b.saver.save(ctx, toSave, pacing)
}

// reportSaveTime reports a save once for each of the steps that have waited for it. The save has written merged, which holds the changes of
// all those steps, and has ended with err.
func (b *batch) reportSaveTime(steps []*finishedStep, merged *changes, err error) {
	if b.timing == nil {
		return
	}

	for _, finished := range steps {
		message := finished.ctx.Message()
		if attempt, isPosted := message.(*outbox.Attempt); isPosted { // report the message that the handler has seen, and not its wrapper
			message = attempt.Decoded()
		}
		b.timing.timer.Saved(inspect.Save{Method: finished.ctx.Method(), Message: message, Again: finished.savesAgain,
			Took: b.saver.lastDuration, Rows: merged.rowCounts(), Err: err})
	}
}

// rowCounts returns how many rows c writes besides the state.
func (c *changes) rowCounts() inspect.Rows {
	return inspect.Rows{Messages: uint32(len(c.posts)), Events: uint32(len(c.events)), Reminders: uint32(len(c.reminders.All))}
}
