package stored

import (
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/admission"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/bridge"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/grains"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/statepb"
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
	if hasWaited := tick.Turn != nil; tick.Saved && !hasWaited && t.client.Queues().Window.Full() {
		tick.Turn = new(admission.Turn)
		if t.setAside(ctx, actor.Envelope{Message: tick}, tick.Turn) {
			return nil, false
		}
	}
	turn, tick.Turn, tick.Saved = tick.Turn, nil, false
	return turn, true
}

// A waitingReminder is an occurrence of a reminder that has been set aside.
type waitingReminder struct {
	turn    admission.Turn
	attempt *statepb.Reminder // the scheduler's latest, which is the only one that it still waits for
}

// paceReminder is like paceTick for a reminder. If the activation ends meanwhile, the scheduler's attempt times out and is repeated.
func (t *throttle) paceReminder(ctx actor.Context, m *statepb.Reminder) (turn *admission.Turn, ok bool) {
	w := t.reminders[m.GetId()]
	if w == nil {
		if !t.competes(ctx) || !t.client.Queues().Window.Full() {
			return nil, true
		}
		if t.reminders == nil {
			t.reminders = make(map[string]*waitingReminder)
		}
		w = new(waitingReminder)
		t.reminders[m.GetId()] = w
	}
	if hasWaited := w.attempt == m; !hasWaited {
		w.attempt = m
		if t.setAside(ctx, ctx.Envelope(), &w.turn) {
			return nil, false
		}
	}
	delete(t.reminders, m.GetId())
	return &w.turn, true
}

// setAside puts turn in line, and returns e to the mailbox once it has a place. It returns false if there is no need to wait.
func (t *throttle) setAside(ctx actor.Context, e actor.Envelope, turn *admission.Turn) bool {
	return t.client.Queues().Window.Join(turn, false, func() bool { return ctx.System().Internal(bridge.Key{}).Resend(ctx, e) })
}

// cancel gives up turn, which may be nil, because its message has nothing to save.
func (t *throttle) cancel(turn *admission.Turn) {
	if turn != nil {
		t.client.Queues().Window.Cancel(turn)
	}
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
