package state

import (
	"fmt"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// A batch is committed once it has maxBatch steps, or its first step ended maxBatchAge ago.
const (
	maxBatch    = 256
	maxBatchAge = 50 * time.Millisecond
)

// BatchCommits lets each virtual actor of a kind handle all the messages that are waiting,
// save their changes in one transaction, and then send all their replies. It raises the
// throughput of an identity with many concurrent callers. It must follow [Keep] or
// [KeepJournal], and cannot be combined with Type.Manual. By default, each message is saved
// separately.
//
// A batch ends after 256 messages or 50 ms, and never waits for more messages to arrive. It
// succeeds or fails as a whole: if the save fails or a handler panics, no caller in the batch
// gets its reply. Use [Deduplicate] or [NoSideEffects] to have those requests retried.
func BatchCommits() cluster.KindOption {
	return keeperOption("BatchCommits", func(_ *cluster.Kind, k *keeper) error {
		k.batches = true
		return nil
	})
}

// A step is one run of a handler or continuation.
type step struct {
	*request

	ctx actor.Context
}

// A batch is the list of steps whose output is held until the next commit. Most batches
// have one step.
type batch struct {
	steps     []step
	began     time.Time      // when the first step ended
	scheduled bool           // a continuation will commit the batch
	home      *actor.Context // has no sender; set if the kind uses BatchCommits
}

var errBatchLost = fmt.Errorf("%w: another message in the batch failed, or the actor stopped", actor.ErrNotDelivered)

// handle runs one step by calling next. Unless more steps may join the batch, it then saves
// the changes and releases the replies.
func (a *activation) handle(ctx actor.Context, next actor.ReceiveFunc) {
	if len(a.steps) == 0 {
		if gate, ok := ctx.Actor().(outputGate); ok {
			gate.HoldOutput()
		}
		a.replies.hold()
	}
	a.steps = append(a.steps, step{a.currentRequest(), ctx})
	returned := false
	defer func() {
		if !returned {
			a.panicked(ctx)
		}
	}()
	a.run(ctx, next)
	if a.extendsBatch(ctx) {
		a.commitLater(ctx)
	} else {
		a.commit(ctx)
	}
	returned = true
}

// extendsBatch reports whether the step that has just run may wait for a later commit.
func (a *activation) extendsBatch(ctx actor.Context) bool {
	may := a.batches && a.state.touched
	if p := a.request.posted; p != nil && p.running {
		p.running = false
		may = p.err == nil && p.Attempts == 0 && a.inbox.nextIsFirstAttempt()
	}
	if _, stopping := ctx.Message().(*actor.Stopping); !may || stopping || a.failure != nil {
		return false
	}
	if len(a.steps) == 1 {
		a.began = time.Now()
	}
	return len(a.steps) < maxBatch && time.Since(a.began) < maxBatchAge
}

// commitLater commits the batch after the messages that are in the mailbox now.
func (a *activation) commitLater(ctx actor.Context) {
	if a.scheduled {
		return
	}
	if a.home != nil {
		ctx = *a.home // a continuation of a request would delay that request's reply
	}
	a.scheduled = true
	a.later(ctx, func() {
		a.scheduled = false
		a.flush(ctx)
	})
}

// later calls f after the messages that are in the mailbox now. It uses a continuation, which
// is exempt from the mailbox limit and delays a graceful stop. f is not a step.
func (a *activation) later(ctx actor.Context, f func()) {
	done := ctx.System().NewFuture(0)
	done.Complete(true)
	a.internal = true
	ctx.ReenterAfter(done, func(any, error) { f() })
	a.internal = false
}

// flush commits the batch, if there is one, from outside a step.
func (a *activation) flush(ctx actor.Context) bool {
	if len(a.steps) == 0 {
		return true
	}
	defer func() {
		if len(a.steps) > 0 { // encoding the state panicked
			a.failure = errBatchLost
			a.abandon(ctx, errBatchLost)
		}
	}()
	return a.commit(ctx)
}

// commit saves the changes of the batch and releases its output. It returns false if the save
// failed, in which case the activation is stopping.
func (a *activation) commit(ctx actor.Context) bool {
	if a.savesNow() {
		if err := a.save(ctx, nil); err != nil {
			ctx.Stop(ctx.Self())
			a.abandon(ctx, err)
			return false
		}
	}
	a.release(ctx)
	return true
}

// release sends the output of a batch that has been saved. It is separate from commit to keep
// its frame off the stack while the state is encoded.
func (a *activation) release(ctx actor.Context) {
	held := a.replies.release()
	a.calls.release(ctx)
	for _, reply := range held {
		reply.send()
	}
	for _, s := range a.steps {
		if s.pending > 0 {
			s.answered = s.answered || repliesTo(held, s.ctx.Sender())
		} else if d := s.delivery; d != nil {
			s.delivery = nil
			a.deliveries.complete(d)
		}
	}
	a.endBatch(ctx, nil)
}

// panicked cleans up after the last step has panicked. Package actor reports the panic to
// that step's caller.
func (a *activation) panicked(ctx actor.Context) {
	r := a.request
	if r.posted != nil {
		r.posted.err = errPanicked
	}
	if len(a.steps) > 1 || r.posted != nil || r.call != nil {
		a.failure = errBatchLost // a supervisor may resume the actor, which must not save what is left
	}
	a.abandon(ctx, nil)
}

// abandon discards the output of the batch and reports err to its callers. If err is nil, the
// last step has panicked.
func (a *activation) abandon(ctx actor.Context, err error) {
	a.replies.release()
	steps := a.steps
	if err == nil {
		err, steps = errBatchLost, steps[:max(len(steps)-1, 0)]
	}
	for _, s := range steps {
		switch {
		case s.posted != nil:
		case s.request != a.culprit && a.culprit != nil && len(steps) > 1: // s may succeed if it is retried
			s.report(a.client.id, errBatchLost)
		default:
			s.report(a.client.id, err)
		}
	}
	for _, s := range a.steps {
		if s.delivery != nil {
			a.deliveries.end(s.delivery) // a supervisor may resume the actor, which must accept a retry
			s.delivery = nil
		}
	}
	a.endBatch(ctx, err)
}

// endBatch finishes a batch that was saved, or that failed with err.
func (a *activation) endBatch(ctx actor.Context, err error) {
	if len(a.steps) == 0 {
		return
	}
	if gate, ok := ctx.Actor().(outputGate); ok {
		gate.ReleaseOutput(err == nil)
	}
	a.inbox.postponeFailed(ctx, a.steps, err)
	clear(a.steps)
	a.steps = a.steps[:0]
}
