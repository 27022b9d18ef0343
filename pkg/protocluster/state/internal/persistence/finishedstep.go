package persistence

import (
	"slices"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/statepb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/commit"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/mapfield"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/reminder"
)

// This file has the data that a finished step leaves for the batch: the changes to save, and the results to report once they are saved.

// A finishedStep is a step that has ended. It shares no memory with the state, so it can be saved
// whatever later steps do.
type finishedStep struct {
	changes

	ctx                 actor.Context
	results             []result // to be reported once the changes are saved
	discarded           bool     // the step made changes that are not kept
	leavesStateUnusable bool     // the state in memory is no longer usable

	published []grains.Publication // to be sent once the changes are saved
	sends     *stepSends           // likewise; may be nil

	savedEarly bool  // it adds a unique key, so saveIfAddsUniqueKey has already tried to save it, in a transaction of its own
	saveErr    error // the result of that save

	savesAgain bool // its handler has saved before; set only if the dashboard measures the node
}

// newFinishedStep returns an empty finishedStep, which recycle takes back once its results are reported.
func (k *Kind) newFinishedStep(ctx actor.Context) *finishedStep {
	pc, _ := k.finishedStepPool.Get().(*finishedStep)
	if pc == nil {
		pc = new(finishedStep)
	}
	pc.ctx = ctx
	return pc
}

func (k *Kind) recycle(pc *finishedStep) {
	clear(pc.results)
	*pc = finishedStep{results: pc.results[:0]}
	k.finishedStepPool.Put(pc)
}

// A result is an outcome that waits for a save.
type result struct {
	trackedMessage *trackedMessage // nil for an answer that is simply passed on
	outcome        commit.Outcome
	heldAnswer           // the answer, if the outcome needs one
	cause          error // why the message failed, if it did

	interrupted bool // the library has canceled the message, so cause is not its own failure
}

// replyToSender returns the reply that reports the outcome of r.
func (r *result) replyToSender() any {
	if r.interrupted {
		return errInterrupted()
	}

	switch r.outcome {
	case commit.Send, commit.SendAsError:
		return r.reply(r.outcome)
	case commit.CallerRetriesTransient:
		return r.cause
	case commit.ReportUnstorable: // a retry would fail too, so send it as the actor's own error
		return &actor.ReplyError{Err: unstorableError{r.cause}}
	case commit.NotDelivered:
		return &actor.RejectedError{Reason: r.cause}
	case commit.Done, commit.Drop, commit.Park: // the scheduler has nothing more to do
		return &statepb.Done{}
	case commit.RetryAfterFailure: // the scheduler must back off, even after a rejection
		return &actor.ReplyError{Err: r.cause}
	default:
		return errUnknownOutcome(r.cause)
	}
}

// changes is what one or more steps add to a transaction. Its slices are only appended to, so a savepoint only needs a copy of the struct.
//
// A new kind of change is a field here, which the methods countHandlerChanges and merge must both cover. A handler
// appends it to workingCopy.pending, as Post does, and saver.prepare passes it to the store. It needs no code to be undone, because a
// savepoint restores the whole struct. Erase drops it from the pending changes, unless workingCopy.eraseAll keeps it.
type changes struct {
	state       driver.Value // the state or snapshot after the changes, if hasState is set
	hasState    bool
	mapRows     mapfield.Writes // the entries of its maps that have changed; empty unless hasState is set
	snapshotErr error           // why a journal's snapshot could not be taken
	erase       bool            // the stored data is deleted first

	resubscribed []string // the topics whose subscriptions erase keeps, because they were made after it

	indexKeys []driver.IndexKeys // of the state after the changes; nil if it is unchanged

	events        []driver.Value
	reminders     reminder.Changes
	posts         []driver.Message
	consumedPosts []string       // IDs of the outbox rows to delete
	replies       []driver.Reply // a later element replaces an earlier one with the same key
}

// countHandlerChanges returns the number of changes that handlers have made, other than to the state.
func (c *changes) countHandlerChanges() int {
	return len(c.events) + len(c.reminders.All) + len(c.posts)
}

// empty reports whether there is nothing to save.
func (c *changes) empty() bool {
	return !c.hasState && !c.erase && c.countHandlerChanges()+len(c.consumedPosts)+len(c.replies) == 0
}

// merge appends the changes of a later step, which must not erase. Only merge may have added reminders to c, because it updates no index.
func (c *changes) merge(later *changes) {
	if later.hasState || later.snapshotErr != nil || len(later.events) > 0 { // events outdate a snapshot
		c.state = later.state
		c.hasState = later.hasState
		c.snapshotErr = later.snapshotErr
	}
	if later.indexKeys != nil {
		c.indexKeys = later.indexKeys
	}
	c.mapRows.Append(later.mapRows)
	c.events = append(c.events, later.events...)
	c.reminders.All = append(c.reminders.All, later.reminders.All...)
	c.posts = append(c.posts, later.posts...)
	c.consumedPosts = append(c.consumedPosts, later.consumedPosts...)
	c.replies = append(c.replies, later.replies...)
}

// lastOfEach returns the elements of s that no later element with the same key replaces.
func lastOfEach[T any, K comparable](s []T, key func(*T) K) []T {
	if len(s) < 2 {
		return s
	}
	seen := make(map[K]bool, len(s))
	last := make([]T, 0, len(s))
	for i := len(s) - 1; i >= 0; i-- {
		if k := key(&s[i]); !seen[k] {
			seen[k] = true
			last = append(last, s[i])
		}
	}
	slices.Reverse(last)
	return last
}

func reminderName(r *reminder.Rows) string { return r.Name }

func replyKey(r *driver.Reply) string { return r.Key }

func mapEntryName(e *driver.MapEntry) [2]string { return [2]string{e.Field, e.Key} }
