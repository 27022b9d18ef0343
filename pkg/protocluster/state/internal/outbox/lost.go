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

// This file repeats lost notifications.
//
// A notification is lost if its receiver doesn't answer it, or answers but then fails to read its inbox. The pass over the whole outbox
// makes up for that, but takes minutes behind a large backlog. So the member that sees the loss repeats the notification, with the
// receiver's usual backoff. That reads nothing from the outbox, so its cost doesn't depend on the backlog.
//
// The repeats always end: a sender makes at most maxRepeats, and a receiver never reports the loss of a repeat.

// maxRepeats limits the repeats of one notification, which then span at least half a minute.
const maxRepeats = 6

// A lostNotification is one that a sweeper has yet to repeat.
type lostNotification struct {
	senders     senderSet
	repeatsLeft int // how many are left
}

// notifyAndRepeatIfLost sends notification to id, and has the sweeper repeat it if it is lost.
func notifyAndRepeatIfLost(node *cluster.Cluster, id cluster.Identity, notification *statepb.Look) {
	node.System().Internal(hooks.Key{}).OnDone(NotifyWith(node, id, notification), func(_ any, err error) {
		if isUnanswered(err) {
			reportLost(node, id, sendersOf(notification))
		}
	})
}

// reportLost has the sweeper notify id about the given senders, or about all if there are none.
func reportLost(node *cluster.Cluster, id cluster.Identity, senders []cluster.Identity) {
	if len(senders) == 0 {
		senders = []cluster.Identity{{}} // the zero identity stands for all
	}
	for _, from := range senders {
		inspect.Of(node).LostNotifications.Add(inspect.Notification{To: inspect.Identity(id), From: inspect.Identity(from)})
	}
}

// reportUnread is called when the inbox can't be read. It reports the loss of the notifications that were waiting for that.
func (in *Inbox) reportUnread() {
	if in.hasUnreadNotification {
		reportLost(in.client.Node(), in.client.ID(), in.senders.order)
	}
}

// noteLost arranges for the given number of further notifications to id, until one is answered.
func (n *notifier) noteLost(id cluster.Identity, repeats int, senders ...cluster.Identity) {
	lost := n.lost[id]
	if lost == nil {
		if len(n.lost) >= maxReceivers {
			return
		}
		lost = new(lostNotification)
		n.lost[id] = lost
	}
	lost.senders.add(senders...)
	lost.repeatsLeft = max(lost.repeatsLeft, repeats)
}

// repeatLost repeats the lost notifications whose receivers are not backing off.
func (s *sweeper) repeatLost(ctx context.Context) {
	for n := range inspect.Of(s.node).LostNotifications.Take() {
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
			s.send(sentNotification{about: about, senders: lost.senders.order, isRepeat: true, repeatsLeft: lost.repeatsLeft - 1}, backlog)
		}
	}
}

// reachesStore reports whether the member can use the store. During an outage, a notification would only block its receiver.
func (s *sweeper) reachesStore(ctx context.Context) bool {
	return inspect.Of(s.node).Store.Outage() == 0 || s.callStore(ctx, func(ctx context.Context) error {
		_, err := s.store.Parked(ctx, 1)
		return err
	})
}
