package command

import (
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/reporter"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/statepb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
)

const (
	// maxNotifications limits the notifications of one command, because each may activate its receiver. The sweep of the outbox finds the
	// other calls, at the pace of the store.
	maxNotifications    = 500
	notificationTimeout = 5 * time.Second
)

// A notifier tells receivers to read their inboxes after a command has retried or dropped their calls. Otherwise they would wait
// for the sweep's pass over the whole outbox, which is slow if many calls are behind others. Losing or repeating a notification is
// harmless.
type notifier struct {
	reporter *reporter.Reporter
	dropped  bool // the command drops calls
	sent     int
}

// notify sends one notification to each receiver of the changed calls, which names their senders. It doesn't wait for the answers.
func (n *notifier) notify(changed ...*inspect.Entry) {
	looks := make(map[inspect.Identity]*statepb.Look)
	for _, e := range changed {
		if hadNoSuccessors := n.dropped && e.Delayed; hadNoSuccessors {
			continue
		}
		if looks[e.To] == nil && n.sent < maxNotifications && n.reporter.IsHosted(e.To.Kind) {
			looks[e.To] = statepb.NewNotification()
			n.sent++
		}
		if look := looks[e.To]; look != nil {
			look.Senders = append(look.Senders, &statepb.Sender{Kind: e.From.Kind, Identity: e.From.Identity})
		}
	}
	for to, look := range looks {
		n.reporter.Node().RequestFuture(cluster.Identity(to), look, notificationTimeout) // a notification has no principal
	}
}
