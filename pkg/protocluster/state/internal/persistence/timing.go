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
	timers inspect.Timers // the reporter
	timer  inspect.Timer  // the reporter's record of this activation; nil until the state is loaded
	began  time.Time      // when the activation began to load

	storeTime       atomic.Int64  // the nanoseconds that it has spent in calls to the store
	encodingTime    time.Duration // the time spent on copying or encoding the state before the running step's handler
	handlerHasSaved bool          // the running handler has already saved changes, by calling state.Save
	consumedCount   int           // the number of IDs that reportConsumed has last reported
}

func newTiming(ctx actor.Context) *timing {
	if timers, ok := ctx.Value(inspect.TimersKey{}).(inspect.Timers); ok {
		return &timing{timers: timers, began: time.Now()}
	}
	return nil
}

// timeOutsideStore returns the time since the load began, without calls to the store. The difference between two readings is therefore the
// time that the activation has spent on its own work.
func (t *timing) timeOutsideStore() time.Duration {
	if t == nil {
		return 0
	}
	return time.Since(t.began) - time.Duration(t.storeTime.Load())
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
		t.timer.Read(took, 0)
	}
}

// addEncoding records the time that setting a step's savepoint has taken. The argument began is the reading of timeOutsideStore before
// that work.
func (t *timing) addEncoding(began time.Duration) {
	if t != nil {
		t.encodingTime += t.timeOutsideStore() - began
	}
}

// reportStepEnd reports the time that a step has spent on its savepoint, and on being turned into finished. The argument began is the
// reading of timeOutsideStore before the latter. handlerContinues is set if the step has ended with a call of state.Save.
func (t *timing) reportStepEnd(began time.Duration, finished *finishedStep, handlerContinues bool) {
	if t == nil {
		return
	}
	t.timer.Encoded(max(t.encodingTime+t.timeOutsideStore()-began, 0))
	t.encodingTime = 0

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

// reportFailure reports the error of res, if it is that of a posted message or a reminder. The reporter sees panics and the errors of
// requests by itself, and an interruption is no failure. The function reminderMessage is that of the Kind.
func (t *timing) reportFailure(res *result, reminderMessage func(*statepb.Reminder) any) {
	msg := res.msg
	switch {
	case t == nil, res.cause == nil, !msg.arrival.IsPostedOrReminder(), errors.Is(res.cause, errPanicked), res.interrupted:
		// There is nothing to report.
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
			handlerCalledSave := b.onActorGoroutine() && b.replier.currentStep != nil
			t.timer.Ended(b.saver.lastDuration, handlerCalledSave)
		}()
	}
	return b.saver.save(ctx, toSave, pacing)
}

// reportSaveTime reports the save of the changes merged, which has ended with err, once for each of the steps that have waited for it.
func (b *batch) reportSaveTime(steps []*finishedStep, merged *changes, err error) {
	if b.timing == nil {
		return
	}

	for _, finished := range steps {
		message := finished.ctx.Message()
		if attempt, isPosted := message.(*outbox.Attempt); isPosted {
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
