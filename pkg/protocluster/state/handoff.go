package state

import (
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/statepb"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/handoff"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/scan"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/sweep"
)

// A nudge may carry the posted message itself. Package handoff explains when that is safe.

const (
	// maxHandoffBytes limits the payloads that wait in mailboxes.
	maxHandoffBytes = 4 << 10
	// maxHandoffAge is how long after it was posted a message may be taken from a nudge. An operator may have dropped an
	// older one, or the store may be overloaded, which inbox.check deals with.
	maxHandoffAge = 250 * time.Millisecond
)

// probeFor returns the probe for a change that posts the given messages, or nil if none can be handed off.
func probeFor(store Store, posted []Message) *handoff.Probe {
	if len(posted) != 1 {
		return nil
	}
	m := &posted[0]
	if m.Delayed || m.To == m.From || len(m.Payload.Data) > maxHandoffBytes {
		return nil
	}
	return &handoff.Probe{Store: store}
}

// handOff nudges the receiver of m, which has just been saved. Its probe has found the given writer.
func handOff(node *cluster.Cluster, m *Message, probed uint64) {
	sweep.NudgeWith(node, m.To, &statepb.Look{Handoff: &statepb.Handoff{ReceiverWriter: probed,
		Id: m.ID, FromKind: m.From.Kind, FromIdentity: m.From.Identity, Method: m.Method,
		Type: m.Payload.Type, Data: m.Payload.Data, DueMs: m.Due.UnixMilli()}})
}

// accept puts the message that a nudge carries at the front of the mailbox, as read would. If it returns
// false, the nudge must be handled like any other. The argument h may be nil.
func (in *inbox) accept(ctx actor.Context, h *statepb.Handoff) bool {
	busy := in.nudged || len(in.queue) > 0 || len(in.unfinished) > 0
	if h == nil || busy || in.effects.noOutbox != nil || !in.steps.flush() {
		return false
	}
	due := time.UnixMilli(h.GetDueMs())
	if time.Since(due).Abs() > maxHandoffAge || !in.state.handoffs.Admit(h.GetReceiverWriter()) {
		return false
	}
	if ctx.Sender() != nil {
		acknowledge(ctx.System(), ctx.Sender())
	}
	p, envelope := newPosted(in.home, Message{ID: h.GetId(), To: in.client.id,
		From: cluster.Identity{Kind: h.GetFromKind(), Identity: h.GetFromIdentity()}, Method: h.GetMethod(),
		Payload: Payload{h.GetType(), h.GetData()}, Due: due, Wake: scan.Immediately()})
	in.queue = append(in.queue, p)
	in.enqueue(in.home, []actor.Envelope{envelope}, false)
	return true
}
