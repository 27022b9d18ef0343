package cluster

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/oneway"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/roster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/timers"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
)

// This file ends a node. Leave calls handOff, which passes the node's work to the other members, and then stop, which releases its
// resources. Close and a failed Join call only stop.

// leave implements the graceful part of Leave. It ends by waiting for the confirmation of this node's one-way messages.
func (n *node) leave(ctx context.Context) error {
	n.sends.BeginShutdown()
	if !n.roster.Client {
		n.deliverBeforeLeaving(ctx)
	}
	return n.handOff(ctx)
}

// handOff hands off a member's identities and waits for work in progress to finish.
func (n *node) handOff(ctx context.Context) error {
	var drainErr error
	if !n.roster.Client {
		drainErr = n.drain(ctx)
		n.handedOff = true
	}
	n.extensions.finish(ctx)
	callsErr := n.calls.Finish(ctx)
	n.flushMessages(ctx)  // after the calls, because messages still arrive while the member waits for those
	n.receiver.Close(ctx) // while this member is in the view, because senders ask for its final acknowledgments once it is not
	return errors.Join(drainErr, callsErr)
}

// drain tells the other members that this one is leaving, and stops its actors.
func (n *node) drain(ctx context.Context) error {
	interrupted := &inspect.Of(n.cluster).Interrupted // a metric: the long-running calls that were cut short
	interruptedBefore := interrupted.Load()

	// If no other member hosts a kind, its long-running calls must end while this one still serves.
	n.table.AwaitCallsAsSoleHost(ctx, n.table.DeferralDeadline(ctx))
	n.announceErr = n.announceLeave(ctx)
	err := n.table.Drain(ctx)
	n.awaitLeaveRecorded(ctx)

	n.sharing.Release(ctx) // another cluster may now use the stores of the kinds that have no host left
	n.views.TransferInterruptCount(interrupted.Load() - interruptedBefore)
	background.Sleep(ctx, grains.ForwardFor) // forward the messages that were already on their way here
	return err
}

// announceLeave announces this member's departure and waits until the other members have
// stopped routing messages to it.
func (n *node) announceLeave(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, grains.LeaveNotice)
	defer cancel()
	inspect.Of(n.cluster).DrainBegan.Store(new(time.Now()))
	n.roster.Become(roster.Leaving)
	if m := n.owners.Leased.Membership(); m != nil {
		m.Leave()
	}
	err := n.awaitView(ctx, "the provider has not reported this member as leaving", n.showsLeave)
	n.views.AnnounceDeparture(ctx, grains.LeaveNotice)
	return err
}

// showsLeave reports whether this member is leaving in v, or already gone.
func (n *node) showsLeave(v *roster.View) bool {
	isActive := n.roster.ListsSelfAs(roster.Up, roster.Joining)
	return !isActive(v)
}

// awaitLeaveRecorded gives a slow view store more time to record the leave. It is called once the actors have stopped, so it takes none
// of their time to save. Only the last member waits, because its successor would otherwise have to override the view. Any other
// member may be alone in missing the store, and the rest can take its identities only once it has exited.
func (n *node) awaitLeaveRecorded(ctx context.Context) {
	if n.announceErr == nil || !n.owners.Leased.Active() || len(n.roster.View().Members) > 1 {
		return
	}

	wait := grains.LateNotice
	if deadline, ok := ctx.Deadline(); ok {
		wait = min(wait, time.Until(deadline)-grains.CloseTimeout)
	}
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	n.roster.Await(ctx, n.showsLeave)
}

// flushMessages waits for other members to take the messages that this node has sent, or is forwarding.
func (n *node) flushMessages(ctx context.Context) {
	ctx, cancel := boundWait(ctx)
	defer cancel()
	n.sends.Flush(ctx)
	_ = n.forwarding.Finish(ctx) // stop rejects the requests that are left, and forwards or counts the other messages
	n.sends.Flush(ctx)           // what has just been forwarded
}

// stop undoes start, or the part of it that has succeeded. It performs every step even if an earlier one fails.
func (n *node) stop(ctx context.Context) error {
	ctx = context.WithoutCancel(ctx)
	var errs []error
	if n.roster.Client { // its sends may still need lookups, which are tasks
		errs = append(errs, n.stopSends(ctx))
		errs = append(errs, n.stopTasks(ctx))
	} else { // its actors must not keep running while it waits for its sends
		errs = append(errs, n.stopTasks(ctx))
		errs = append(errs, n.stopSends(ctx))
	}

	ctx, cancel := context.WithTimeout(ctx, grains.CloseTimeout)
	defer cancel()
	if n.locator != nil {
		errs = append(errs, n.locator.Close(ctx))
	}
	if n.handedOff {
		background.Sleep(ctx, grains.RefuseFor) // reject late messages, so that their senders know that they may retry
	}
	if n.remote != nil {
		errs = append(errs, n.remote.Stop(ctx)) // flush first, because peers disconnect from a member once it has withdrawn
	}
	errs = append(errs, n.providerTask.Stop(ctx))

	for _, prefix := range []string{grains.Prefix, grains.Direct, oneway.ReceiverID} { // the system keeps running after a failed Join
		n.system.Internal(hooks.Key{}).HandleMissing(prefix, nil)
	}
	if n.endpoint != nil {
		errs = append(errs, n.system.StopAndWait(ctx, n.endpoint))
	}
	return errors.Join(errs...)
}

// stopTasks stops the node's tasks. A member with a view store also leaves the view, while its lease can still be renewed.
func (n *node) stopTasks(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, grains.CloseTimeout+n.config.RemovalDelay)
	defer cancel()
	errs := []error{n.extensions.stop(ctx), n.forwarding.Stop(ctx), n.tasks.Stop(ctx)}
	if n.owners != nil && n.owners.Leased.Active() {
		errs = append(errs, n.leaveView(ctx))
	}
	return errors.Join(errs...)
}

// leaveView stops the remaining activations and then the provider, so that other members can take over without waiting for the lease.
func (n *node) leaveView(ctx context.Context) error {
	briefly, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	n.table.Close()
	n.table.StopNow(briefly)

	err := n.providerTask.Stop(ctx)
	if n.config.RemovalDelay > 0 { // leaving the view may have waited for another member's removal
		n.views.DisconnectRemoved()
	}
	return err
}

// departureError returns an error if a member that has stopped has failed to announce its departure. The announcement may have
// succeeded after announceLeave has returned, as when the view store was down for a while.
func (n *node) departureError() error {
	if n.announceErr == nil || n.showsLeave(n.roster.View()) {
		return nil
	}
	if m := n.owners.Leased.Membership(); m != nil && m.Left() {
		return nil
	}
	return n.announceErr
}

// deliverBeforeLeaving waits until the one-way messages that this member has sent or accepted have reached their grains. It runs while
// this member can still start grains, because the other members may be leaving too.
func (n *node) deliverBeforeLeaving(ctx context.Context) {
	left := grains.LeaveTimeout
	if deadline, ok := ctx.Deadline(); ok {
		left = time.Until(deadline)
	}
	ctx, cancel := context.WithTimeout(ctx, grains.TimeToSettle(left))
	defer cancel()

	if slices.ContainsFunc(n.kinds, func(k Kind) bool { return !n.roster.HostedElsewhere(k.Name) }) {
		background.Sleep(ctx, grains.ArriveFor) // this is the last host of a kind, so no other could take the messages in flight
	}
	n.sends.AwaitSent(ctx) // first, because what other members refuse comes back to this one
	n.table.AwaitStarts(ctx)
}

// boundWait limits a leaving node's wait for other members to take its messages, unless ctx has a deadline. The wait needs
// a limit, because a receiver can be full forever.
func boundWait(ctx context.Context) (context.Context, context.CancelFunc) {
	return timers.Bound(ctx, timers.FallbackDeadline(ctx, time.Now().Add(grains.LeaveTimeout)))
}

// stopSends gives the node's one-way messages a last chance, and returns an error if its shutdown has lost any.
func (n *node) stopSends(ctx context.Context) error {
	if n.sends == nil {
		return nil
	}
	n.sends.BeginShutdown()
	briefly, cancel := context.WithTimeout(ctx, grains.FlushFor)
	defer cancel()
	n.sends.Flush(briefly)

	ctx, cancel = context.WithTimeout(ctx, grains.CloseTimeout)
	defer cancel()
	return n.sends.Stop(ctx)
}
