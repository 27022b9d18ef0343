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
// A finishedStep shares no memory with the state, so it can be saved whatever later steps do.
type finishedStep struct {
	changes

	ctx actor.Context // the handler's context

	// These are sent once the changes are saved.
	results   []result // the first is the outcome of the step's own message, and the others are further answers
	published []grains.Publication
	sends     *stepSends // the one-way messages; may be nil

	discarded           bool // the step has made changes that were undone
	leavesStateUnusable bool // the state in memory still has discarded changes, so the activation must stop after this commit

	// A step that adds a key to a unique index is saved early, before it joins the batch, so that it can still be undone if another
	// identity has that key; see saveIfAddsUniqueKey.
	savedEarly bool  // that save has been attempted, so the batch only reports its result
	saveErr    error // the result of that save

	savesAgain bool // for the dashboard: the handler has already saved once in this run, with state.Save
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

// A result is something to report after a save. Usually it is the outcome of a message, such as "send this reply". A result whose msg is
// nil has no outcome, and only carries an answer to pass on.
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
	case commit.Send, commit.SendAsError: // the handler's own answer
		return r.reply(r.outcome)
	case commit.CallerRetriesTransient: // the library has made the handler fail, and cause is an error that invites a retry
		return r.cause
	case commit.ReportUnstorable: // a retry would fail too, so the error is sent as the actor's own, which the cluster doesn't retry
		return &actor.ReplyError{Err: unstorableError{r.cause}}
	case commit.NotDelivered: // the save has failed, and the request has had no effect
		return &actor.RejectedError{Reason: r.cause}
	case commit.Done, commit.Drop, commit.Park: // the reminder is not to be retried, so its scheduler has nothing more to do
		return &statepb.Done{}
	case commit.RetryAfterFailure: // the scheduler must back off, even if the handler's error was a rejection
		return &actor.ReplyError{Err: r.cause}
	default: // the save has failed, and the message may have had an effect
		return errUnknownOutcome(r.cause)
	}
}
