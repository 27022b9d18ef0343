package cluster

import (
	"context"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/activation"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/oneway"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/bridge"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/grains"
)

// A heldSend is a one-way message that waits for its handler's changes to be saved. It implements [grains.HeldSend]. The handler has
// done whatever can block or fail, and has reserved room where the message would have gone then.
type heldSend struct {
	node *node
	ctx  context.Context // the handler's; only its values are used
	id   activation.Identity

	envelope  actor.Envelope // for a receiver on this member
	unreserve func()         // nil for any other
	packed    oneway.Message // for any other

	ended sync.Once
}

// waitsForSave reports whether a handler with state would hold c until its save.
func (c *Call) waitsForSave() bool { return c.OneWay && !c.resumed && !isTick(c.Message) }

// holdLocal reserves room for e in an actor of this member, and passes e to the running step.
func (d *delivery) holdLocal(ctx context.Context, pid *actor.PID, e actor.Envelope) error {
	system, id := d.node.system.Internal(bridge.Key{}), d.id.internal()
	if full := d.node.table.Parking.CheckRoom(id, grains.Ordinary); full != nil {
		onlyReservations := system.Queued(pid) == 0 && d.steps.HoldsSends(ctx, id.Kind, id.Identity) // they last until the step ends
		if !onlyReservations {
			if err := d.useReserve(ctx, full); err != nil {
				return err
			}
		}
	}
	return d.holdForSave(ctx, &heldSend{envelope: e, unreserve: system.Reserve(pid.ID, e.Message)})
}

// holdRemote reserves room for e in the node's sender, and passes e to the running step.
func (d *delivery) holdRemote(ctx context.Context, to *actor.PID, e actor.Envelope) (err error) {
	h := new(heldSend)
	if h.packed, err = d.node.sends.Pack(ctx, d.id.internal(), to, e); err != nil {
		return err
	}
	if err := d.node.sends.Reserve(ctx, d.until, &h.packed, d.steps.HoldsSends(ctx, d.id.Kind, d.id.Identity)); err != nil {
		return err
	}
	return d.holdForSave(ctx, h)
}

func (d *delivery) holdForSave(ctx context.Context, h *heldSend) error {
	h.node, h.ctx, h.id = d.node, ctx, d.id.internal()
	err := d.steps.HoldSend(ctx, h)
	if err != nil {
		h.Drop(nil)
	}
	return err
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
	if h.unreserve == nil {
		return h.packed.Size()
	}
	return h.node.sizeOf(h.envelope.Message)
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
	if h.unreserve == nil {
		return n.sends.Add(&h.packed)
	}

	defer h.unreserve()
	pid, located := n.directory.Destination(h.ctx, h.id)
	if moved := pid.Address != n.system.Address() || !n.queuesLocally(h.id, located); moved {
		if h.packed, err = n.sends.Pack(h.ctx, h.id, pid, h.envelope); err == nil { // otherwise it can only wait here
			return n.sends.Add(&h.packed)
		}
	}
	return n.table.Parking.AcceptPromised(pid.ID, h.envelope)
}

// Drop implements [grains.HeldSend].
func (h *heldSend) Drop(unknown error) {
	h.ended.Do(func() {
		if h.unreserve == nil {
			h.node.sends.Cancel(&h.packed)
		} else {
			h.unreserve()
		}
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
