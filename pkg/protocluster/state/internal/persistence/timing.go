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

// This file measures, for the dashboard, how long an activation takes to load, encode and save its state.

// A timing reports to the dashboard's reporter how long an activation spends on its state. It is nil on a node without
// a reporter, and its methods other than reportRead then do nothing.
type timing struct {
	timers inspect.Timers
	timer  inspect.Timer // nil until the state is loaded
	began  time.Time

	storeTime       atomic.Int64  // nanoseconds in calls to the store
	encodingTime    time.Duration // spent on copying or encoding the state before the current step's handler
	handlerHasSaved bool          // the running handler has already saved changes by calling Save
	consumedCount   int           // number of IDs that reportConsumed last reported
}

func newTiming(ctx actor.Context) *timing {
	if timers, ok := ctx.Value(inspect.TimersKey{}).(inspect.Timers); ok {
		return &timing{timers: timers, began: time.Now()}
	}
	return nil
}

// timeOutsideStore returns the time since the activation began to load, without its calls to the store.
func (t *timing) timeOutsideStore() time.Duration {
	if t == nil {
		return 0
	}
	return time.Since(t.began) - time.Duration(t.storeTime.Load())
}

// reportLoad reports the time that the activation took to load its state.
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
	if t.timer != nil {
		t.timer.Read(took, 0)
	}
}

// addEncoding records the time that a step has spent on copying or encoding the state. began is the result of timeOutsideStore before
// that work.
func (t *timing) addEncoding(began time.Duration) {
	if t != nil {
		t.encodingTime += t.timeOutsideStore() - began
	}
}

// reportStepEnd reports the time that it took to prepare a step and turn it into e. began is the result of timeOutsideStore before
// that work.
func (t *timing) reportStepEnd(began time.Duration, e *finishedStep, continues bool) {
	if t != nil {
		t.timer.Encoded(max(t.encodingTime+t.timeOutsideStore()-began, 0))
		t.encodingTime = 0
		e.savesAgain = t.handlerHasSaved
		hasSaved := t.handlerHasSaved || !e.empty()
		t.handlerHasSaved = continues && hasSaved
	}
}

// reportConsumed reports the posted messages that a Manual kind has handled, and not saved.
func (t *timing) reportConsumed(ids []string) {
	if t != nil && len(ids) != t.consumedCount {
		t.consumedCount = len(ids)
		t.timer.Consumed(ids)
	}
}

// reportFailure reports the error of r, if it is the result of a reminder or posted message and has one. The reporter sees
// panics and the errors of requests by itself.
func (t *timing) reportFailure(r *result, reminderMessage func(*statepb.Reminder) any) {
	req := r.trackedMessage
	switch {
	case t == nil, r.cause == nil, !req.arrival.IsPostedOrReminder(), errors.Is(r.cause, errPanicked), r.interrupted:
	case req.arrival == commit.Posted:
		t.timer.Failed(req.ctx.Method(), req.posted.Decoded(), r.cause)
	default:
		t.timer.Failed(req.ctx.Method(), reminderMessage(nil), r.cause)
	}
}

// saveAndTime saves c, and tells the activation's timer when the save begins and ends.
func (b *batch) saveAndTime(ctx context.Context, c *changes, pacing storeclient.Pacing) error {
	t := b.timing
	if t == nil {
		return b.saver.save(ctx, c, pacing)
	}
	t.timer.Saving(c.rowCounts())
	defer func() {
		t.storeTime.Add(int64(b.saver.lastDuration))
		handlerCalledSave := b.onActorGoroutine() && b.replier.currentStep != nil
		t.timer.Ended(b.saver.lastDuration, handlerCalledSave)
	}()
	return b.saver.save(ctx, c, pacing)
}

func (c *changes) rowCounts() inspect.Rows {
	return inspect.Rows{Messages: uint32(len(c.posts)), Events: uint32(len(c.events)), Reminders: uint32(len(c.reminders.All))}
}

// reportSaveTime reports the save of c, which ended with err, for each call that has waited for it.
func (b *batch) reportSaveTime(steps []*finishedStep, c *changes, err error) {
	t := b.timing
	if t == nil {
		return
	}
	for _, e := range steps {
		message := e.ctx.Message()
		if p, ok := message.(*outbox.Attempt); ok {
			message = p.Decoded()
		}
		t.timer.Saved(inspect.Save{Method: e.ctx.Method(), Message: message, Again: e.savesAgain,
			Took: b.saver.lastDuration, Rows: c.rowCounts(), Err: err})
	}
}

// StoreTime implements grains.Persistence.
func (k *Kind) StoreTime(ctx context.Context) (time.Time, error) { return k.backend.Time(ctx) }
