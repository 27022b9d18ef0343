package persistence

import (
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/statepb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/commit"
)

// A finishedStep is what remains of a step that has ended: the changes to save, and what to send once they are saved. A stepFinisher
// creates it, the batch saves it, and the replier then reports its results.
//
// It shares no memory with the state, so it can be saved whatever later steps do.
type finishedStep struct {
	changes

	ctx actor.Context // the handler's context

	// These are sent once the changes are saved.
	results   []result // the first is the outcome of the step's own message, and the others are further answers
	published []grains.Publication
	sends     *stepSends // the one-way messages; may be nil

	discarded           bool // the step has made changes that were undone
	leavesStateUnusable bool // undoing them has failed, so the activation must stop after this commit

	// A step that adds a key to a unique index is saved early, while it can still be undone; see saveIfAddsUniqueKey.
	savedEarly bool  // that save has been attempted, so the batch only reports its result
	saveErr    error // the result of that save

	savesAgain bool // the same run of the handler has saved before; set only if the dashboard measures the node
}

// newFinishedStep returns an empty finishedStep. It may be one that recycle has taken back.
func (k *Kind) newFinishedStep(ctx actor.Context) *finishedStep {
	finished, _ := k.finishedStepPool.Get().(*finishedStep)
	if finished == nil {
		finished = new(finishedStep)
	}
	finished.ctx = ctx
	return finished
}

// recycle returns finished to the pool, once its results have been reported.
func (k *Kind) recycle(finished *finishedStep) {
	clear(finished.results)
	*finished = finishedStep{results: finished.results[:0]}
	k.finishedStepPool.Put(finished)
}

// A result is something to report after a save. Usually it is the outcome of a message, such as "send this reply". If msg is nil, it is
// only an answer to pass on.
type result struct {
	heldAnswer // the handler's answer, if the outcome needs one

	msg     *trackedMessage
	outcome commit.Outcome
	cause   error // why the message has failed, if it has

	interrupted bool // the library has canceled the message, so cause is not the message's own failure
}

// replyToSender returns the reply that reports the outcome of r. It goes to the caller of a request, or to the scheduler of a reminder.
func (r *result) replyToSender() any {
	if r.interrupted {
		return errInterrupted()
	}

	switch r.outcome {
	case commit.Send, commit.SendAsError:
		return r.reply(r.outcome)
	case commit.CallerRetriesTransient:
		return r.cause
	case commit.ReportUnstorable: // a retry would fail too, so the error is sent as the actor's own, which the cluster doesn't retry
		return &actor.ReplyError{Err: unstorableError{r.cause}}
	case commit.NotDelivered:
		return &actor.RejectedError{Reason: r.cause}
	case commit.Done, commit.Drop, commit.Park: // the scheduler has nothing more to do
		return &statepb.Done{}
	case commit.RetryAfterFailure: // the scheduler must back off, even if the handler's error was a rejection
		return &actor.ReplyError{Err: r.cause}
	default:
		return errUnknownOutcome(r.cause)
	}
}
