package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/activation"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/oneway"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/timers"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
)

// This file has the caller's side of a one-way message. cluster.Send calls delivery.send, which makes attempts until this node has accepted
// the message. An attempt takes one of two routes:
//
//   - sendLocally puts the message in the mailbox or buffer of a grain that belongs on this member.
//   - sendRemotely passes it to node.sends, the node's oneway.Sender, which keeps it until a host has confirmed it.
//
// If the caller is a handler of a grain with state, delivery.steps is set. Both routes then only wait for room, and heldsend.go
// keeps the message until the handler's changes are saved.
//
// The end of the file creates the oneway.Sender, and empties it when the node shuts down.

var errOneWayKey = fmt.Errorf("cluster: a one-way message cannot have an idempotency key; "+
	"omit the key, or use a request or state.Post (%w)", actor.ErrPermanent)

// errNeedsLookup means that a message cannot be handed over before its grain is active. It is never a call's error.
var errNeedsLookup = errors.New("cluster: the message needs a lookup")

// send returns once this node has accepted the message. It retries transient failures until ctx is done.
func (d *delivery) send(ctx context.Context) error {
	if d.call.reliesOnKey() {
		return d.fail(ctx, nil, errOneWayKey)
	}
	if err := d.check(ctx); err != nil {
		return err
	}

	// A grain's goroutine sends at once, but must not overtake the messages that the grain's handlers have left waiting for a save.
	if d.steps == nil && d.call.waitsForSave() {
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
		if final := d.fail(ctx, pid, err); final != nil { // otherwise fail has backed off
			return final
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

// sendAtOnce makes an attempt that waits for nothing but room, and also returns the PID that it has tried. The grain needn't be active.
// If the message must wait for the grain to start, sendAtOnce sends nothing, and returns errNeedsLookup. d.failed may be nil.
func (d *delivery) sendAtOnce(ctx context.Context, e actor.Envelope) (*actor.PID, error) {
	n := d.node
	id := d.id.internal()
	pid, located := n.directory.Destination(ctx, id) // unless the activation is located, pid only names the owner
	local := pid.Address == n.system.Address()
	ownerUnknown := pid.Address == "" // no member hosts the kind, or the identity lookup has no Router
	mayWait := !d.call.noWait

	// Once the messages for grains that fail to start have used up their memory, a grain must start before it gets more. A sender that
	// is itself starting or ending is exempt, because that start could be waiting for the sender.
	needsStart := !located && (local && n.table.NeedsStart(id) || n.sends.NeedsStart(id.Kind)) && !inTransition(ctx)
	wouldStartHere := local && !located

	switch {
	case !located && wire.IsStop(e.Message): // a PoisonPill would miss an activation that is about to start
		return nil, errNeedsLookup
	case needsStart && mayWait:
		return nil, errNeedsLookup
	case ownerUnknown && (mayWait || len(n.cluster.View().Hosts(id.Kind)) == 0):
		return nil, errNeedsLookup
	case wouldStartHere && mayWait && n.lacksLease(id.Kind): // a new cluster may shut down again before it can start the grain
		return nil, errNeedsLookup
	case local && !needsStart && n.queuesLocally(id, located):
		return pid, d.sendLocally(ctx, pid, located, e)
	case wouldStartHere && mayWait && n.table.AboutToLeave(): // it may be too late to start the grain here
		return nil, errNeedsLookup
	}

	// This route also serves a grain that belongs here but can't take the message yet, as while it is moving in.
	err := d.sendRemotely(ctx, pid, e)
	if local && wire.Unsendable(err) { // the message can't be encoded, but needs no encoding once the grain is active here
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

	// Earlier messages for the grain may still be in the oneway.Sender, and e must not overtake them.
	if err := d.node.sends.Await(ctx, d.until, d.id.internal()); err != nil {
		return pid, err
	}
	return pid, d.sendLocally(ctx, pid, true, e)
}

// sendRemotely passes e to the node's oneway.Sender, once that has room.
func (d *delivery) sendRemotely(ctx context.Context, to *actor.PID, e actor.Envelope) error {
	if d.steps != nil {
		return d.holdRemote(ctx, to, e)
	}
	until := d.until
	if d.call.noWait {
		until = d.node.began // a deadline in the past makes Send fail instead of waiting
	}
	return d.node.sends.Send(ctx, until, d.id.internal(), to, e)
}

// queuesLocally reports whether a message for id, whose destination is this member, can bypass the oneway.Sender. It can if it
// would overtake no message there, and the grain is located, which means known to be active, or may be started here.
func (n *node) queuesLocally(id activation.Identity, located bool) bool {
	return !n.sends.HasUnacked(id) && (located || n.owners.Accepts(id, false))
}

// sendLocally makes one attempt to queue e on this member. The argument located reports whether pid belongs to an activation.
// If the grain is full, and the sender gets no overdraft, the call joins the grain's line of waiting calls; see line.go.
func (d *delivery) sendLocally(ctx context.Context, pid *actor.PID, located bool, e actor.Envelope) (err error) {
	if raw, ok := e.Message.(*wire.Raw); ok { // the message is still encoded, and only a receiving node would otherwise decode it
		e.Message, err = d.node.remote.Types().Decode(raw.Type, raw.Payload)
		if err != nil {
			return err
		}
	}

	err = d.node.lines.ahead(d) // if other calls are ahead in the line, the grain counts as full
	if err == nil {
		err = d.tryLocally(ctx, pid, located, e)
	}
	if err == nil || !errors.Is(err, actor.ErrMailboxFull) || d.call.noWait {
		return err
	}

	if err := d.overdraw(ctx, e, err); err != nil {
		d.node.lines.join(d, err)
		return err
	}

	// The sender has an overdraft, so no limit applies to e.
	if d.steps != nil {
		return d.holdLocal(ctx, e)
	}
	return d.node.table.Buffer.AcceptPromised(pid.ID, e)
}

// tryLocally queues e if the grain has room. In a handler with state, it holds e for the save instead.
func (d *delivery) tryLocally(ctx context.Context, pid *actor.PID, located bool, e actor.Envelope) error {
	switch {
	case d.steps != nil:
		if err := d.checkLocalRoom(ctx); err != nil {
			return err
		}
		return d.holdLocal(ctx, e)
	case located:
		return d.node.system.Internal(hooks.Key{}).TrySendEnvelope(pid, e)
	}
	return d.node.table.Buffer.Accept(pid.ID, e) // buffers e and starts the grain, unless that is active after all
}

// overdraw asks for an overdraft, which lets one grain send to another that is full, so that the two don't wait for each other forever.
// It returns nil if e may exceed the limits of its receiver on this member. Otherwise it returns errFull, the error with which the
// receiver has refused e, or another error that ends the attempt.
func (d *delivery) overdraw(ctx context.Context, e actor.Envelope, errFull error) error {
	from, blocksGrain := oneway.BlockedGrain(ctx, d.id.internal())
	if !blocksGrain {
		return errFull
	}
	if d.steps != nil { // earlier overdrafts may be waiting for a save, and the receiver's backlog must include them first
		if err := d.steps.AwaitEarlierSends(ctx, d.until, d.id.Kind, d.id.Identity); err != nil {
			return err
		}
	}

	d.waiting = new(from)
	ctx, cancel := timers.Bound(ctx, d.until)
	defer cancel()
	overdraws, err := d.node.sends.Overdraw(ctx, from, d.id.internal(), d.node.weightOf(e), d.failed.began)
	if overdraws {
		return nil
	}
	return cmp.Or(err, errFull)
}

// weightOf returns the bytes that e counts while it waits on this member.
func (n *node) weightOf(e actor.Envelope) int { return max(n.sizeOf(e.Message), grains.MessageCost) }

// endWait removes the records that sendLocally and overdraw have made of the call's wait for room.
func (d *delivery) endWait() {
	if d.position != nil {
		d.node.lines.leave(d)
	}
	if d.waiting != nil {
		d.node.sends.EndWait(*d.waiting)
	}
}

// lacksLease reports whether this member needs a lease to run kind, and has none.
func (n *node) lacksLease(kind string) bool {
	k := n.table.Kinds[kind]
	m := n.owners.Leased.Membership()
	return k != nil && k.Strict && m != nil && !m.Serves()
}

// newSender returns the node's oneway.Sender. The directory and the table needn't exist yet, because the functions below read them
// only once there is a message.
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
