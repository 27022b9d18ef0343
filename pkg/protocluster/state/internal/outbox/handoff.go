package outbox

import (
	"slices"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/callstatus"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/commit"
)

// This file handles the inbox of an activation that has to move to another member, but must first wait for the posted calls that
// are in grain.Await. Further calls of such methods would prolong that wait, so they are deferred: they don't run, and they
// remain in the store for the next activation.

// Defer is called instead of Begin for a call that must wait for the move.
func (in *Inbox) Defer(p *Attempt) {
	if !in.takeIfNext(p) {
		in.endAttempt(p)
		return
	}

	// The leader gets the answer to its offer when the activation ends, and makes offers to other calls meanwhile.
	if p.offered {
		in.hasDeferredCall = true
		if permits := in.permitsOf(p.Method); permits != nil {
			permits.CancelClaimAhead(p.ID)
		}
		return
	}

	facts, err := in.loadFacts(p)
	if err != nil {
		in.finish(p, commit.RetryAfterFailure)
		return
	}

	// A call that would have to wait for its method's limit joins that queue now, so that the move doesn't cost it its position.
	facts.Budget = nil // no retry is made, so none is paid for
	if decision, row := p.call.Begin(facts, in.client.Now()); decision == callstatus.Enqueue {
		in.queueCall(p, row)
		in.finish(p, commit.RetryAfterFailure)
		return
	}

	// Any other call counts as unfinished, so that the later messages of its sender wait too.
	const stashed = false
	in.Advance(p, commit.Wait, stashed)
}

// HandOff tells the next activation about the messages that this one has read and not finished. After other moves, the sweeper
// does that when it sees the new view, but a delayed move happens long after that.
func (in *Inbox) HandOff() {
	unhandled := slices.Clone(in.inMailbox)
	for _, p := range in.unfinished {
		unhandled = append(unhandled, p)
	}

	var senders senderSet
	for _, p := range unhandled {
		senders.add(p.From)
	}

	node := in.client.Node()
	id := in.client.ID()
	switch self, _ := node.Self(); {
	case len(unhandled) == 0, len(node.View().Hosts(id.Kind)) == 0: // there is nothing to tell, or nobody
	case self.Status == cluster.Leaving:
		// Waiting for the answer of a busy grain could make this member miss its deadline. This notification is forwarded with the
		// rest of the mailbox, and if it is lost, the member's exit causes a sweep.
		in.actorCtx.System().Send(in.actorCtx.Self(), newNotification(senders.order...))
	default:
		notifyAndRepeatIfLost(node, id, newNotification(senders.order...))
	}
}
