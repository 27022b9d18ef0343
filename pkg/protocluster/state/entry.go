package state

import (
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/statepb"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/commit"
)

// An entry is a step that has ended. It shares no memory with the state, so it can be saved
// whatever later steps do.
type entry struct {
	changes

	ctx       actor.Context
	results   []result // to be reported once the changes are saved
	discarded bool     // the step made changes that are not kept
	stop      bool     // the state in memory is no longer usable

	attempted bool  // its save has already been attempted, so it is alone in its batch
	saveErr   error // the result of that

	savesAgain bool // its handler has saved before; set only if the activation is timed
}

// newEntry returns an empty entry, which recycle takes back once its results are reported.
func (k *keeper) newEntry(ctx actor.Context) *entry {
	e, _ := k.entryPool.Get().(*entry)
	if e == nil {
		e = new(entry)
	}
	e.ctx = ctx
	return e
}

func (k *keeper) recycle(e *entry) {
	clear(e.results)
	*e = entry{results: e.results[:0]}
	k.entryPool.Put(e)
}

// A result is an outcome that waits for a save.
type result struct {
	request *request // nil for an output that is simply passed on
	outcome commit.Outcome
	output        // the answer, if the outcome needs one
	cause   error // why the message failed, if it did
}

// replyToSender returns the reply that reports the outcome of r.
func (r *result) replyToSender() any {
	switch r.outcome {
	case commit.Send, commit.SendAsError:
		return r.reply(r.outcome)
	case commit.Withhold:
		return r.cause
	case commit.Refuse: // a retry would fail too, so send it as the actor's own error
		return &actor.ReplyError{Err: refusal{r.cause}}
	case commit.NotDelivered:
		return &actor.RejectedError{Reason: r.cause}
	case commit.Done, commit.Drop:
		return &statepb.Done{}
	case commit.Retry: // the scheduler must back off, even after a rejection
		return &actor.ReplyError{Err: r.cause}
	default:
		return uncertain(r.cause)
	}
}
