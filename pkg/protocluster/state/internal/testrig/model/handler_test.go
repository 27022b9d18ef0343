package model_test

import (
	"context"
	"math"
	"strconv"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state"
)

// A player is the actor that follows the scripts of a trial. A message is the index of its script.
type player struct {
	*trial
	trials map[cluster.Identity]*trial
	parked [maxMessages]*actor.PID
}

// Messages that are not part of a history.
type (
	prepare struct{}
	inspect struct{}
	unstash struct{}
	unpark  struct{ message, run int }
)

// Receive implements [actor.Actor].
func (p *player) Receive(ctx actor.Context) {
	if p.trial == nil {
		id, _ := cluster.IdentityOf(ctx)
		p.trial = p.trials[id]
	}
	switch m := ctx.Message().(type) {
	case int:
		p.begin(ctx, m)
	case *state.Reminder:
		i, _ := strconv.Atoi(m.Name)
		p.begin(ctx, i)
	case string: // reuses a key
		ctx.Respond(&Ledger{Marks: []string{"fresh"}})
	case prepare:
		for i, m := range p.messages {
			if m.arrival == reminder {
				state.Remind(ctx, state.Reminder{Name: strconv.Itoa(i), At: p.lab.start.Add(time.Duration(i) * time.Millisecond)})
			}
		}
		ctx.Respond(true)
	case inspect:
		p.record(event{what: inspects}, string(ledgerOf(ctx).answer()))
		ctx.Respond(true)
		ctx.Poison(ctx.Self())
	case unstash:
		ctx.UnstashAll()
	case unpark:
		if p.parked[m.message] != nil && p.currentRun(m.message) == m.run {
			p.record(event{what: lateAnswer, message: m.message, run: m.run}, "")
			p.answerParked(ctx, m.message)
		}
	case *actor.Restarting, *actor.Stopped:
		p.record(event{what: stops}, "")
	}
}

// begin starts the script of message i.
func (p *player) begin(ctx actor.Context, i int) {
	wait(ctx, p.lab.until(queued))
	if p.nextRun(i) > 1 && p.messages[i].has(stash) {
		p.step(ctx, i, 1)
	} else {
		p.step(ctx, i, 0)
	}
}

// step runs step n of message i.
func (p *player) step(ctx actor.Context, i, n int) {
	script, saw := p.messages[i].steps[n], ledgerOf(ctx).answer()
	p.call(ctx, i, script.call)
	p.change(ctx, i, n)
	if n == len(p.messages[i].steps)-1 {
		for other := range p.parked {
			p.answerParked(ctx, other)
		}
	}
	p.record(event{what: stepEnds, message: i, step: n}, string(saw))
	p.end(ctx, i, p.nextEnd(i, n))
	switch script.link {
	case save:
		_ = state.Save(ctx) // the library must cope with a handler that carries on
		p.step(ctx, i, n+1)
	case soon:
		ready := ctx.System().NewFuture(0)
		ready.Complete(true)
		ctx.ReenterAfter(ready, func(any, error) { p.step(ctx, i, n+1) })
	case late:
		ctx.ReenterAfter(ctx.System().NewFuture(p.lab.untilLate(i)), func(any, error) { p.step(ctx, i, n+1) })
	case stash:
		ctx.Stash()
		ctx.System().Scheduler().SendOnce(p.lab.untilLate(i), ctx.Self(), unstash{})
	}
}

func (p *player) call(ctx actor.Context, i int, call word) {
	node, delay := cluster.FromContext(ctx), p.lab.until(slowEnds)
	switch call {
	case charge:
		serial, err := cluster.Request[int](ctx, node, card, "charge")
		p.charged(i, serial, err)
	case notify:
		_, _ = cluster.Request[any](ctx, node, clerk, time.Duration(0))
	case timeout, chargeTimeout, notifyTimeout:
		brief, cancel := context.WithTimeout(ctx, 2*time.Millisecond)
		defer cancel()
		to := map[word]cluster.Identity{timeout: clerk, chargeTimeout: card, notifyTimeout: clerk}[call]
		_, _ = node.Do(brief, &cluster.Call{ID: to, Message: "ignore", Idempotent: call == timeout})
	case slow:
		wait(ctx, delay)
	case callBack:
		_, _ = cluster.Request[any](ctx, node, clerk, delay)
	}
	if call.in(slow, callBack) && delay > 0 && p.fault == healthy {
		p.record(event{what: waitEnds}, p.answered())
	}
}

func (p *player) change(ctx actor.Context, i, n int) {
	edit, posts := p.changeOf(i, n)
	if edit != "" {
		p.edit(ctx, &Edit{Mark: edit})
	}
	if posts != "" {
		state.Post(ctx, p.sink(), posts, state.After(time.Hour))
		state.Remind(ctx, state.Reminder{Name: posts, At: time.Now().Add(time.Hour)})
	}
	if p.messages[i].steps[n].change == readOnly {
		state.ReadOnly(ctx)
	}
}

func (p *player) end(ctx actor.Context, i int, end word) {
	run := p.currentRun(i)
	answerLate := func(ctx actor.Context, message any) {
		time.AfterFunc(p.lab.untilLate(i), func() {
			p.record(event{what: lateAnswer, message: i, run: run}, "")
			ctx.Respond(message)
		})
	}
	switch end {
	case passOn:
		_, err := ctx.System().Ask(ctx, spawnOnce(ctx, func(ctx actor.Context) { ctx.Respond(rejection(0)) }), true)
		ctx.Respond(err)
	case nan:
		p.edit(ctx, &Edit{Ratio: math.NaN()})
	case badPost:
		if p.inMap {
			useUnreadableEntry(ctx)
		} else {
			state.Post(ctx, p.sink(), make(chan int))
		}
	case poison:
		p.edit(ctx, &Edit{Mark: "!"})
	case forward, bounce:
		ctx.Forward(spawnOnce(ctx, func(ctx actor.Context) {
			p.update(func() { p.got.results[i].forwards++ })
			answerLate(ctx, map[word]any{forward: lateLedger(), bounce: rejection(0)}[end])
		}))
	case goroutine:
		answerLate(ctx, lateLedger())
	case park:
		p.parked[i] = ctx.Sender()
		ctx.System().Scheduler().SendOnce(p.lab.untilLate(i), ctx.Self(), unpark{i, run})
	}
	respond(ctx, end)
}

func (p *player) answerParked(ctx actor.Context, i int) {
	if p.parked[i] != nil {
		ctx.Send(p.parked[i], lateLedger())
		p.parked[i] = nil
	}
}

func lateLedger() *Ledger { return &Ledger{Marks: []string{"late"}} }

// spawnOnce starts an actor that passes one message to f. It outlives the actor that spawns it.
func spawnOnce(ctx actor.Context, f func(ctx actor.Context)) *actor.PID {
	return ctx.System().Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
		switch ctx.Message().(type) {
		case *actor.Started, *actor.Stopping, *actor.Stopped:
		default:
			f(ctx)
			ctx.Stop(ctx.Self())
		}
	}))
}

// wait blocks a handler for d, and frees its worker in the meantime.
func wait(ctx actor.Context, d time.Duration) {
	if d > 0 {
		_, _ = ctx.System().NewFuture(d).Wait(ctx) // times out
	}
}
