package stored

import (
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/admission"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/bridge"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/grains"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/storecall"
)

// This file handles the messages that an overloaded store cannot reject, because no caller waits for them: ticks, one-way
// messages, reminders and *actor.Stopping. Their saves take turns in the member's admission.Window.

// pace reports whether the one-way message of ctx may run now, and returns its turn if it has waited for one. A message that is
// likely to save waits before it runs, where a stop loses nothing. Any other waits when it saves.
func (t *throttle) pace(ctx actor.Context) (turn *admission.Turn, ok bool) {
	if tick, ok := ctx.Message().(*grains.Tick); ok {
		return t.paceTick(ctx, tick)
	}
	window := &t.client.Queues().Window
	if !t.competes(ctx) || t.batch.unsaved() || !window.Full() { // a message that joins a batch adds no save
		return nil, true
	}
	turn = new(admission.Turn)
	t.client.AwaitTurn(ctx, turn)
	if ctx.Err() != nil { // the actor has been stopped or suspended
		window.Cancel(turn)
		ctx.HandleNext([]actor.Envelope{ctx.Envelope()})
		return nil, false
	}
	return turn, true
}

// paceTick is like pace for a tick. Other messages may overtake a tick, so it waits outside the mailbox, and the grain carries on.
func (t *throttle) paceTick(ctx actor.Context, tick *grains.Tick) (turn *admission.Turn, ok bool) {
	window := &t.client.Queues().Window
	if hasWaited := tick.Turn != nil; tick.Saved && !hasWaited && window.Full() {
		tick.Turn = new(admission.Turn)
		if window.Join(tick.Turn, false, func() bool { return ctx.System().Internal(bridge.Key{}).ResendTick(ctx, tick) }) {
			return nil, false
		}
	}
	turn, tick.Turn, tick.Saved = tick.Turn, nil, false
	return turn, true
}

// pacing describes a save of r.
func (r *request) pacing() storecall.Pacing {
	if !r.unattended {
		return storecall.Pacing{}
	}
	p := storecall.Pacing{Turn: r.turn}
	if p.Turn == nil {
		p.Turn = new(admission.Turn)
	}
	_, p.Stopping = r.ctx.Message().(*actor.Stopping)
	return p
}

// pacingOf returns the context and the pacing for the save of a batch. One unattended step is enough to pace it, because a failure
// would lose that step. The context is then that step's, so that the deadline of another step's caller doesn't end the wait.
func pacingOf(entries []*entry) (ctx actor.Context, p storecall.Pacing) {
	ctx, replies := entries[len(entries)-1].ctx, false
	for _, e := range entries {
		own := e.results[0].request // any further results are outputs for other callers
		if own.unattended {
			ctx = e.ctx
		}
		if p.Turn == nil { // only the first step can have waited for a place
			p = own.pacing()
		}
		replies = replies || !own.unattended || len(e.results) > 1
	}
	p.Replies = replies && p.Turn != nil
	return ctx, p
}
