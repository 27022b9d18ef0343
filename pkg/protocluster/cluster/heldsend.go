package cluster

import (
	"context"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/activation"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/oneway"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
)

// A heldSend is a one-way message that waits for its handler's changes to be saved. If it left at once, a handler that sends a credit
// and then fails to save would send that credit again when its request is retried.
//
// cluster.Send does whatever can block or fail while the handler is still running, including the wait for room. Through delivery.steps,
// it then adds the heldSend to the running step, which is one run of a handler or continuation. Package state calls heldSend.Send once
// that step is saved, and otherwise heldSend.Drop. No limit applies to the message by then, so heldSend.Send never blocks.
//
// There is one exception. If the handler makes a request to the same grain, its held messages leave first, unsaved, to keep their order.
//
// A heldSend implements [grains.HeldSend].
type heldSend struct {
	node *node
	ctx  context.Context     //nolint:containedctx // the handler's, of which only the values are used
	id   activation.Identity // the receiver

	local    bool           // the receiver belonged on this member when the handler sent the message
	envelope actor.Envelope // the message, if local is set
	packed   oneway.Message // the encoded message, if it goes through the oneway.Sender

	ended sync.Once // only the first call of Send or Drop has an effect
}

// waitsForSave reports whether a handler with state would hold c until its save. That is so for a one-way message, unless the message
// has already waited for a save, or is periodic work of the library.
func (c *Call) waitsForSave() bool { return c.OneWay && !c.resumed && !isTick(c.Message) }

// checkLocalRoom returns an error if the receiver on this member is full, counting the messages that the sender already holds for
// it. Some of those may belong to earlier steps, which wait for a shared commit. It then waits for that commit, and checks again.
func (d *delivery) checkLocalRoom(ctx context.Context) error {
	unsaved := d.unsaved(ctx)
	errFull := d.node.table.Buffer.CheckRoom(d.id.internal(), unsaved)
	if errFull == nil || !unsaved.Earlier {
		return errFull
	}
	if err := d.steps.AwaitEarlierSends(ctx, d.until, d.id.Kind, d.id.Identity); err != nil {
		return err
	}
	return d.checkLocalRoom(ctx)
}

// unsaved counts the messages that the sender holds for the call's receiver.
func (d *delivery) unsaved(ctx context.Context) grains.Unsaved {
	return d.steps.UnsavedSends(ctx, d.id.Kind, d.id.Identity)
}

// holdLocal passes e, which has found room on this member, to the running step.
func (d *delivery) holdLocal(ctx context.Context, e actor.Envelope) error {
	return d.steps.HoldSend(ctx, &heldSend{node: d.node, ctx: ctx, id: d.id.internal(), local: true, envelope: e})
}

// holdRemote encodes e, waits until the node's oneway.Sender has room for it, and passes it to the running step.
func (d *delivery) holdRemote(ctx context.Context, to *actor.PID, e actor.Envelope) (err error) {
	sends := d.node.sends
	h := &heldSend{node: d.node, ctx: ctx, id: d.id.internal()}
	h.packed, err = sends.Pack(ctx, h.id, to, e)
	if err != nil {
		return err
	}

	// As in checkLocalRoom, if room is short, first let the messages of earlier steps be saved and leave.
	unsaved := d.unsaved(ctx)
	if unsaved.Earlier && !sends.HasRoom(&h.packed, unsaved.Bytes) {
		if err := d.steps.AwaitEarlierSends(ctx, d.until, d.id.Kind, d.id.Identity); err != nil {
			return err
		}
		unsaved = d.unsaved(ctx)
	}
	if err := sends.Reserve(ctx, d.until, &h.packed, unsaved.Bytes); err != nil {
		return err
	}
	return d.steps.HoldSend(ctx, h)
}

// releaseSends keeps a call that leaves at once, such as a request, from overtaking the held messages of the calling grain. It waits
// until the messages of earlier steps have left for the call's receiver. A handler's call also sends those of the running step, unsaved.
func (d *delivery) releaseSends(ctx context.Context) error {
	steps := grains.PersistenceOf(ctx)
	if steps == nil {
		return nil
	}
	return steps.ReleaseSends(ctx, d.until, d.id.Kind, d.id.Identity)
}

// Receiver implements [grains.HeldSend].
func (h *heldSend) Receiver() (kind, identity string) { return h.id.Kind, h.id.Identity }

// Size implements [grains.HeldSend].
func (h *heldSend) Size() int {
	if h.local {
		return h.node.weightOf(h.envelope)
	}
	return h.packed.Size()
}

// Send implements [grains.HeldSend].
func (h *heldSend) Send() {
	h.ended.Do(func() {
		if err := h.send(); err != nil {
			h.reportLoss("cluster: dropped a one-way message after its handler's save, because this node could not take it", err)
		}
	})
}

// send hands the message to the oneway.Sender or to the receiver's queue on this member, whatever their limits.
func (h *heldSend) send() (err error) {
	n := h.node
	if !h.local {
		return n.sends.Add(&h.packed)
	}

	// The receiver may have moved during the save.
	pid, located := n.directory.Destination(h.ctx, h.id)
	stillLocal := pid.Address == n.system.Address() && n.queuesLocally(h.id, located)
	if !stillLocal {
		h.packed, err = n.sends.Pack(h.ctx, h.id, pid, h.envelope)
		if err == nil {
			return n.sends.Add(&h.packed)
		}
		// The message can't be encoded, so it can only wait on this member.
	}
	return n.table.Buffer.AcceptPromised(pid.ID, h.envelope)
}

// Drop implements [grains.HeldSend]. It reports a loss only if the save may have been applied, in which case unknown is that save's error.
func (h *heldSend) Drop(unknown error) {
	h.ended.Do(func() {
		if unknown != nil {
			h.reportLoss("cluster: dropped a one-way message, because its handler's save may not have been applied; "+
				"use state.Post for messages that must leave with every save", unknown)
		}
	})
}

// reportLoss counts the message in sends_unknown_total, and logs a warning unless the node has recently logged one.
func (h *heldSend) reportLoss(text string, cause error) {
	h.node.stats.UnknownSends.Add(1)
	if h.node.warnedHeldSend.Allow(10 * time.Second) {
		h.node.system.Logger().Warn(text, "identity", h.id.Text(), "cause", cause)
	}
}
