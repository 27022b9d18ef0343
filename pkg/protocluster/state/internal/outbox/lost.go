package outbox

import (
	"context"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/statepb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/scan"
)

// This file repeats lost nudges. A nudge is the message that tells a receiver to read its inbox, and the sweeper (sweep.go) is the
// member's background task that sends nudges.
//
// A nudge is lost if its receiver doesn't answer it, or answers but then fails to read its inbox. The pass over the whole outbox
// makes up for that, but takes minutes behind a large backlog. So the member that sees the loss repeats the nudge, with the
// receiver's usual backoff. That reads nothing from the outbox, so its cost doesn't depend on the backlog.
//
// The repeats always end: a sender makes at most maxRepeats, and a receiver never reports the loss of a repeat.

// maxRepeats limits the repeats of one nudge, which then span at least half a minute.
const maxRepeats = 6

// A lostNudge is one that a sweeper has yet to repeat.
type lostNudge struct {
	senders     senderSet
	repeatsLeft int // how many are left
}

// nudgeAndRepeatIfLost sends look to id, and has the sweeper repeat it if it is lost.
func nudgeAndRepeatIfLost(node *cluster.Cluster, id cluster.Identity, look *statepb.Look) {
	node.System().Internal(hooks.Key{}).OnDone(NudgeWith(node, id, look), func(_ any, err error) {
		if isUnanswered(err) {
			reportLost(node, id, sendersOf(look))
		}
	})
}

// reportLost has the sweeper nudge id about the given senders, or about all if there are none.
func reportLost(node *cluster.Cluster, id cluster.Identity, senders []cluster.Identity) {
	if len(senders) == 0 {
		senders = []cluster.Identity{{}} // the zero identity stands for all
	}
	for _, from := range senders {
		inspect.Of(node).LostNudges.Add(inspect.Nudge{To: inspect.Identity(id), From: inspect.Identity(from)})
	}
}

// reportUnread is called when the inbox can't be read. It reports the loss of the nudges that were waiting for that.
func (in *Inbox) reportUnread() {
	if in.hasUnreadNudge {
		reportLost(in.client.Node(), in.client.ID(), in.senders.order)
	}
}

// noteLost arranges for the given number of further nudges to id, until one is answered.
func (n *nudger) noteLost(id cluster.Identity, repeats int, senders ...cluster.Identity) {
	lost := n.lost[id]
	if lost == nil {
		if len(n.lost) >= maxReceivers {
			return
		}
		lost = new(lostNudge)
		n.lost[id] = lost
	}
	lost.senders.add(senders...)
	lost.repeatsLeft = max(lost.repeatsLeft, repeats)
}

// repeatLost repeats the lost nudges whose receivers are not backing off.
func (s *sweeper) repeatLost(ctx context.Context) {
	for n := range inspect.Of(s.node).LostNudges.Take() {
		if aboutAllSenders := n.From == (inspect.Identity{}); aboutAllSenders {
			s.noteLost(cluster.Identity(n.To), maxRepeats)
		} else {
			s.noteLost(cluster.Identity(n.To), maxRepeats, cluster.Identity(n.From))
		}
	}

	if len(s.lost) == 0 || !s.reachesStore(ctx) {
		return
	}

	deadline := time.Now().Add(sweepEvery / 2)
	for id, lost := range s.lost {
		if r := s.receivers[id]; r != nil && !r.isIdle(s.now()) {
			continue
		}
		if !s.awaitRoom(ctx, deadline) {
			return
		}
		delete(s.lost, id)
		if len(s.node.View().Hosts(id.Kind)) > 0 {
			about := scan.Head{To: id}
			s.send(sentNudge{about: about, senders: lost.senders.order, isRepeat: true, repeatsLeft: lost.repeatsLeft - 1}, backlog)
		}
	}
}

// reachesStore reports whether the member can use the store. During an outage, a nudge would only block its receiver.
func (s *sweeper) reachesStore(ctx context.Context) bool {
	return inspect.Of(s.node).Store.Outage() == 0 || s.callStore(ctx, func(ctx context.Context) error {
		_, err := s.store.Parked(ctx, 1)
		return err
	})
}
