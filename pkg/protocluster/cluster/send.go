package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/activation"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/oneway"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/timers"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
)

// This file has the path of a one-way message. It goes straight to a grain that belongs on this member. Otherwise it
// enters the node's oneway.Sender, which keeps it until a host has confirmed it.

var errOneWayKey = fmt.Errorf("cluster: a one-way message cannot have an idempotency key; "+
	"omit the key, or use a request or state.Post (%w)", actor.ErrPermanent)

// errNeedsLookup means that a message cannot be handed over before its grain is active. It is never a call's error.
var errNeedsLookup = errors.New("cluster: the message needs a lookup")

// send returns once this node holds the message. It retries transient failures until ctx is done.
func (d *delivery) send(ctx context.Context) error {
	if d.call.reliesOnKey() {
		return d.fail(ctx, nil, errOneWayKey)
	}
	if err := d.check(ctx); err != nil {
		return err
	}

	if d.steps == nil && d.call.waitsForSave() { // a goroutine of a grain must not overtake what its handlers have sent
		if err := d.releaseSends(ctx); err != nil {
			return d.fail(ctx, nil, err)
		}
	}
	defer d.endWait()

	e := d.call.oneWayEnvelope()
	for {
		pid, err := d.sendAtOnce(ctx, e)
		if errors.Is(err, errNeedsLookup) {
			pid, err = d.sendAfterLookup(ctx, e)
		}
		if err == nil {
			return nil
		}
		if err = d.fail(ctx, pid, err); err != nil {
			return err
		}
	}
}

func (c *Call) oneWayEnvelope() actor.Envelope {
	e := actor.Envelope{Message: c.outbound()}
	if c.header != nil || c.Method != "" {
		e.Meta = &actor.Meta{Header: c.headers(), Method: c.Method}
	}
	return e
}

// sendAtOnce makes an attempt that waits for nothing but room. It also returns the destination. d.failed may be nil.
// It returns errNeedsLookup, and sends nothing, in the cases in which the message must wait for its grain to be active.
func (d *delivery) sendAtOnce(ctx context.Context, e actor.Envelope) (*actor.PID, error) {
	n, id := d.node, d.id.internal()
	pid, located := n.directory.Destination(ctx, id)
	local := pid.Address == n.system.Address()
	ownerUnknown := pid.Address == ""
	needsStart := !located && (local && n.table.NeedsStart(id) || n.sends.NeedsStart(id.Kind)) && !inTransition(ctx)
	switch {
	case !located && wire.IsStop(e.Message): // it would miss an activation that is about to start
		return nil, errNeedsLookup
	case needsStart && !d.call.noWait:
		return nil, errNeedsLookup
	case ownerUnknown && (!d.call.noWait || len(n.cluster.View().Hosts(id.Kind)) == 0): // there is no host, or no Router
		return nil, errNeedsLookup
	case local && !located && !d.call.noWait && n.lacksLease(id.Kind): // as in a new cluster, which may be about to shut down again
		return nil, errNeedsLookup
	case local && !needsStart && n.queuesLocally(id, located):
		return pid, d.sendLocally(ctx, pid, located, e)
	case local && !located && !d.call.noWait && n.table.AboutToLeave(): // it may be too late to start the grain
		return nil, errNeedsLookup
	}

	err := d.sendRemotely(ctx, pid, e)
	if local && wire.Unsendable(err) { // it may not have to leave this node
		return nil, errNeedsLookup
	}
	return pid, err
}

// inTransition reports whether ctx belongs to a grain that is starting or ending.
func inTransition(ctx context.Context) bool {
	a := activation.Of(ctx)
	return a != nil && a.InTransition()
}

// sendAfterLookup makes an attempt that waits for the activation. It also returns its PID, if there is one.
func (d *delivery) sendAfterLookup(ctx context.Context, e actor.Envelope) (*actor.PID, error) {
	pid, _, err := d.locate(ctx)
	if err != nil {
		return nil, err
	}
	if pid.Address != d.node.system.Address() {
		return pid, d.sendRemotely(ctx, pid, e)
	}
	if err := d.node.sends.Await(ctx, d.until, d.id.internal()); err != nil {
		return pid, err
	}
	return pid, d.sendLocally(ctx, pid, true, e)
}

// sendRemotely passes e to the node's sender.
func (d *delivery) sendRemotely(ctx context.Context, to *actor.PID, e actor.Envelope) error {
	if d.steps != nil {
		return d.holdRemote(ctx, to, e)
	}
	until := d.until
	if d.call.noWait {
		until = d.node.began // any time in the past
	}
	return d.node.sends.Send(ctx, until, d.id.internal(), to, e)
}

// queuesLocally reports whether a message for id, whose destination is this member, can bypass the node's sender. The argument located
// reports whether id is known to be active.
func (n *node) queuesLocally(id activation.Identity, located bool) bool {
	return !n.sends.HasUnacked(id) && (located || n.owners.Accepts(id, false))
}

// sendLocally queues e on this member. The argument located reports whether pid belongs to an activation.
func (d *delivery) sendLocally(ctx context.Context, pid *actor.PID, located bool, e actor.Envelope) (err error) {
	if raw, ok := e.Message.(*wire.Raw); ok { // no other node will decode it
		if e.Message, err = d.node.remote.Types().Decode(raw.Type, raw.Payload); err != nil {
			return err
		}
	}

	if err = d.node.lines.ahead(d); err == nil {
		err = d.tryLocally(ctx, pid, located, e)
	}
	if err == nil || !errors.Is(err, actor.ErrMailboxFull) || d.call.noWait {
		return err
	}

	if err := d.overdraw(ctx, e, err); err != nil {
		d.node.lines.join(d, err)
		return err
	}
	if d.steps != nil {
		return d.holdLocal(ctx, e)
	}
	return d.node.table.Buffer.AcceptPromised(pid.ID, e)
}

// tryLocally is like sendLocally, for a message that is first in line, and needs no overdraft.
func (d *delivery) tryLocally(ctx context.Context, pid *actor.PID, located bool, e actor.Envelope) error {
	switch {
	case d.steps != nil:
		if err := d.checkRoomAfterSave(ctx); err != nil {
			return err
		}
		return d.holdLocal(ctx, e)
	case located:
		return d.node.system.Internal(hooks.Key{}).TrySendEnvelope(pid, e)
	}
	return d.node.table.Buffer.Accept(pid.ID, e)
}

// overdraw returns nil if e may exceed the limits of its receiver on this member, to break a deadlock. Otherwise it returns the
// attempt's error, which is usually full.
func (d *delivery) overdraw(ctx context.Context, e actor.Envelope, full error) error {
	from := activation.Of(ctx)
	if from == nil {
		return full
	}
	if d.steps != nil { // the receiver's backlog must show the earlier overdrafts
		if err := d.steps.AwaitEarlierSends(ctx, d.until, d.id.Kind, d.id.Identity); err != nil {
			return err
		}
	}

	d.waiting = from
	ctx, cancel := timers.Bound(ctx, d.until)
	defer cancel()
	overdraws, err := d.node.sends.Overdraw(ctx, from.ID, d.id.internal(), d.node.weightOf(e), d.failed.began)
	if overdraws {
		return nil
	}
	return cmp.Or(err, full)
}

// weightOf returns the bytes that e counts while it waits on this member.
func (n *node) weightOf(e actor.Envelope) int { return max(n.sizeOf(e.Message), grains.MessageCost) }

func (d *delivery) endWait() {
	if d.position != nil {
		d.node.lines.leave(d)
	}
	if d.waiting != nil {
		d.node.sends.EndWait(d.waiting.ID)
	}
}

// lacksLease reports whether this member needs a lease to run kind, and has none.
func (n *node) lacksLease(kind string) bool {
	k, m := n.table.Kinds[kind], n.owners.Leased.Membership()
	return k != nil && k.Strict && m != nil && !m.Serves()
}

// newSender returns the node's sender, which uses the directory only once it has a message.
func (n *node) newSender(ctx context.Context) *oneway.Sender {
	return oneway.NewSender(ctx, oneway.Config{
		System: n.system, Remote: n.remote, Roster: n.roster, Counters: n.stats, Missed: &inspect.Of(n.cluster).MissedPublications,
		Route: func(ctx context.Context, id activation.Identity) string {
			pid, _ := n.directory.Destination(ctx, id)
			return pid.Address
		},
		LookUp: func(ctx context.Context, id activation.Identity) error {
			_, _, err := n.directory.Locate(ctx, time.Now().Add(n.config.requestTimeout()), id, false, nil)
			return err
		},
		Uncache:    func(id activation.Identity) { n.uncache(inspect.Identity(id)) },
		IsOwnFault: func(err error) bool { return n.table.IsOwnFault(err) },
		Backlog:    func(id activation.Identity) (int64, float64) { return n.table.Buffer.Backlog(id) },
	})
}

// leave implements the graceful part of Leave. It ends by waiting for the confirmation of this node's one-way messages.
func (n *node) leave(ctx context.Context) error {
	n.sends.BeginShutdown()
	if !n.roster.Client {
		n.settleSends(ctx)
	}
	return n.handOff(ctx)
}

// settleSends gets the one-way messages that this member has sent or accepted to their grains, while it can still start those. It
// can't count on the other members for that, because they may be leaving too.
func (n *node) settleSends(ctx context.Context) {
	left := grains.LeaveTimeout
	if deadline, ok := ctx.Deadline(); ok {
		left = time.Until(deadline)
	}
	ctx, cancel := context.WithTimeout(ctx, grains.TimeToSettle(left))
	defer cancel()

	if slices.ContainsFunc(n.kinds, func(k Kind) bool { return !n.roster.HostedElsewhere(k.Name) }) {
		background.Sleep(ctx, grains.ArriveFor)
	}
	n.sends.AwaitSent(ctx) // first, because what other members refuse comes back to this one
	n.table.AwaitStarts(ctx)
}

// boundWait limits a leaving node's wait for other members to take its messages, unless ctx has a deadline. A grain can be full forever.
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
