package cluster

import (
	"context"
	"errors"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/roster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/clusterpb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/statepb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/inspect"
)

// isNudge reports whether message tells an actor to read its posted calls, which is safe to repeat.
func isNudge(message any) bool {
	_, ok := message.(*statepb.Look)
	return ok
}

// noteFailedNudge counts a nudge to id as lost if it has timed out because its member could not be reached. A receiver that is
// only slow still has the nudge in its mailbox.
func (n *node) noteFailedNudge(ctx context.Context, id Identity, err error) {
	failed, _ := errors.AsType[*RequestError](err)
	owner, hosted := n.owners.Route(id.internal())
	if failed == nil || !hosted || !errors.Is(err, context.DeadlineExceeded) || errors.Is(err, actor.ErrMailboxFull) {
		return
	}
	if failed.Tries > 1 || !n.reaches(ctx, owner) { // a connection can be silent for longer than a nudge waits
		inspect.Of(n.cluster).LostNudges.Add(1)
	}
}

// reaches reports whether m answers a trivial request within a second.
func (n *node) reaches(ctx context.Context, m roster.Member) bool {
	_, err := n.system.RequestFuture(roster.Endpoint(m.Address), &clusterpb.ContractRequest{}, time.Second).Wait(ctx)
	return err == nil
}
