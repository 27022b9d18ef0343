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

// A heldSend is a one-way message that waits for its handler's changes to be saved. It implements [grains.HeldSend]. The handler has
// done whatever can block or fail, and has found room where the message would have gone then. No limit applies to it anymore.
type heldSend struct {
	node *node
	ctx  context.Context //nolint:containedctx // the handler's, of which only the values are used
	id   activation.Identity

	local    bool           // its receiver was on this member
	envelope actor.Envelope // if local is set
	packed   oneway.Message // otherwise

	ended sync.Once
}

// waitsForSave reports whether a handler with state would hold c until its save.
func (c *Call) waitsForSave() bool { return c.OneWay && !c.resumed && !isTick(c.Message) }

// checkRoomAfterSave returns an error if the receiver on this member is full, counting the sender's unsaved messages. It lets those
// of earlier steps leave first, if that may help.
func (d *delivery) checkRoomAfterSave(ctx context.Context) error {
	unsaved := d.unsaved(ctx)
	full := d.node.table.Buffer.CheckRoom(d.id.internal(), unsaved)
	if full == nil || !unsaved.Earlier {
		return full
	}
	if err := d.steps.AwaitEarlierSends(ctx, d.until, d.id.Kind, d.id.Identity); err != nil {
		return err
	}
	return d.checkRoomAfterSave(ctx)
}

// unsaved counts the messages that the sender holds for the call's receiver.
func (d *delivery) unsaved(ctx context.Context) grains.Unsaved {
	return d.steps.UnsavedSends(ctx, d.id.Kind, d.id.Identity)
}

// holdLocal passes e, which has found room on this member, to the running step.
func (d *delivery) holdLocal(ctx context.Context, e actor.Envelope) error {
	return d.steps.HoldSend(ctx, &heldSend{node: d.node, ctx: ctx, id: d.id.internal(), local: true, envelope: e})
}

// holdRemote waits until the node's sender has room for e, and passes e to the running step.
func (d *delivery) holdRemote(ctx context.Context, to *actor.PID, e actor.Envelope) (err error) {
	sends, h := d.node.sends, &heldSend{node: d.node, ctx: ctx, id: d.id.internal()}
	if h.packed, err = sends.Pack(ctx, h.id, to, e); err != nil {
		return err
	}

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

// releaseSends makes sure that the grain of ctx holds no earlier message for the call's receiver.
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

func (h *heldSend) send() (err error) {
	n := h.node
	if !h.local {
		return n.sends.Add(&h.packed)
	}

	pid, located := n.directory.Destination(h.ctx, h.id)
	if moved := pid.Address != n.system.Address() || !n.queuesLocally(h.id, located); moved {
		if h.packed, err = n.sends.Pack(h.ctx, h.id, pid, h.envelope); err == nil { // otherwise it can only wait here
			return n.sends.Add(&h.packed)
		}
	}
	return n.table.Buffer.AcceptPromised(pid.ID, h.envelope)
}

// Drop implements [grains.HeldSend].
func (h *heldSend) Drop(unknown error) {
	h.ended.Do(func() {
		if unknown != nil {
			h.reportLoss("cluster: dropped a one-way message, because its handler's save may not have been applied; "+
				"use state.Post for messages that must leave with every save", unknown)
		}
	})
}

func (h *heldSend) reportLoss(text string, cause error) {
	h.node.stats.UnknownSends.Add(1)
	if h.node.warnedHeldSend.Allow(10 * time.Second) {
		h.node.system.Logger().Warn(text, "identity", h.id.Text(), "cause", cause)
	}
}
