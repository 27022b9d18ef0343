package outbox

import (
	"context"
	"errors"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/bridge"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/grains"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/statepb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/inspect"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/scan"
)

// A receiver acknowledges a nudge once it has read its inbox. A nudge that fails instead is lost. The pass over the whole outbox makes
// up for that, but takes minutes behind a large backlog. So the member that sent the nudge repeats it, with the receiver's usual
// backoff. That reads nothing from the outbox, so its cost doesn't depend on the backlog.

// maxRepeats limits the repeats of one nudge, which then span at least half a minute.
const maxRepeats = 6

// A lostNudge is one that a sweeper has yet to repeat.
type lostNudge struct {
	senders senderSet
	repeats int // how many are left
}

// isLost reports whether a nudge that ended with err is worth repeating.
func isLost(err error) bool { return err != nil && !errors.Is(err, grains.ErrNoState) }

// deliver sends look to id, and has the sweeper repeat it if it is lost.
func deliver(node *cluster.Cluster, id cluster.Identity, look *statepb.Look) {
	node.System().Internal(bridge.Key{}).OnDone(NudgeWith(node, id, look), func(_ any, err error) {
		if !isLost(err) {
			return
		}
		senders := sendersOf(look)
		if len(senders) == 0 {
			senders = []cluster.Identity{{}} // stands for all
		}
		for _, from := range senders {
			inspect.Of(node).LostNudges.Add(inspect.Nudge{To: inspect.Identity(id), From: inspect.Identity(from)})
		}
	})
}

// noteLost arranges for the given number of further nudges to id, until one succeeds.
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
	lost.repeats = max(lost.repeats, repeats)
}

// repeatLost repeats the lost nudges whose receivers are not backing off.
func (s *sweeper) repeatLost(ctx context.Context) {
	for n := range inspect.Of(s.node).LostNudges.Take() {
		if n.From == (inspect.Identity{}) {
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
		if r := s.receivers[id]; r != nil && !r.isDue(time.Now()) {
			continue
		}
		if !s.awaitRoom(ctx, deadline) {
			return
		}
		delete(s.lost, id)
		if len(s.node.View().Hosts(id.Kind)) > 0 {
			about := scan.Head{Key: scan.Key{To: id}}
			s.send(sentNudge{about: about, senders: lost.senders.order, repeats: lost.repeats - 1}, false)
		}
	}
}

// reachesStore reports whether the member can use the store. During an outage, a nudge would only block its receiver.
func (s *sweeper) reachesStore(ctx context.Context) bool {
	return inspect.Of(s.node).Store.Outage() == 0 || s.call(ctx, func(ctx context.Context) error {
		_, err := s.store.Parked(ctx, 1)
		return err
	})
}
