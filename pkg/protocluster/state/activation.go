package state

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/bridge"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/grains"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/statepb"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/commit"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/prefetch"
)

// An activation runs the handlers of one actor instance, from its start until it stops or restarts. It only
// dispatches messages, and its parts do the rest. Package commit decides what becomes of each message.
type activation struct {
	instance

	// These decide whether a message reaches the handler.
	keys     deduplicator // requests with idempotency keys
	inbox    inbox        // posted messages
	alarm    alarm        // reminders and scheduled calls
	throttle throttle     // overload

	planner planner // runs the schedules, with ContinueSchedules

	// A message then passes these in order.
	steps   runner      // runs its handler
	state   workingCopy // collects its changes, or undoes them
	batch   batch       // commits them
	replies replier     // reports its outcome

	drafting sync.Mutex // lets the goroutines that a handler waits for add to its changes

	// These are nil until a method has called grain.Await. A restart ends an activation without canceling its handlers' context.
	ended     context.Context //nolint:containedctx // it only signals, and is meant for context.AfterFunc
	markEnded context.CancelFunc
}

// An instance is what all parts of an activation share. It doesn't change once the state is loaded.
type instance struct {
	*keeper

	home          actor.Context // of *actor.Started, so it has no sender
	client        storeClient
	gate          outputGate // nil unless the actor is one
	noSideEffects bool
}

// inTurn reports whether the calling goroutine is running the actor.
func (i *instance) inTurn() bool { return i.home.System().Internal(bridge.Key{}).InTurn(i.home) }

func newActivation(k *keeper) *activation {
	a := &activation{instance: instance{keeper: k, client: storeClient{backend: &k.backend}}}
	i := &a.instance
	a.keys = deduplicator{instance: i, steps: &a.steps, replies: &a.replies, throttle: &a.throttle, stored: replyTable{client: &a.client}}
	a.inbox = inbox{instance: i, state: &a.state, steps: &a.steps, throttle: &a.throttle}
	a.alarm = alarm{instance: i, steps: &a.steps, replies: &a.replies, planner: &a.planner}
	a.planner = planner{instance: i, state: &a.state, batch: &a.batch, steps: &a.steps, inbox: &a.inbox}
	a.throttle = throttle{instance: i, batch: &a.batch}
	a.steps = runner{instance: i, state: &a.state, batch: &a.batch, replies: &a.replies,
		keys: &a.keys.stored, inbox: &a.inbox, planner: &a.planner, throttle: &a.throttle}
	a.state = workingCopy{client: &a.client, codec: k.codec, history: history{journal: k.journal, client: &a.client}}
	a.batch = batch{instance: i, state: &a.state, replies: &a.replies}
	a.replies = replier{instance: i, recordLate: a.steps.recordLate}
	return a
}

// receive is the receiver middleware. It is called again each time the actor restarts.
func (k *keeper) receive(next actor.ReceiveFunc) actor.ReceiveFunc {
	a := newActivation(k)
	return func(ctx actor.Context) { a.receive(ctx, next) }
}

// reenter wraps a continuation so that it runs as a further step of the current message.
func (k *keeper) reenter(ctx actor.Context, then actor.Continuation) actor.Continuation {
	if a := k.at(hostOf(ctx)); a != nil {
		return a.steps.continuation(ctx, then)
	}
	return then
}

// send is the sender middleware. It holds replies and forwarded requests until the state
// has been saved.
func (k *keeper) send(next actor.SendFunc) actor.SendFunc {
	return func(from actor.Context, to *actor.PID, e actor.Envelope) {
		a := k.at(from.Value(grains.ActivationKey{}))
		if a == nil || !a.replies.intercept(output{from: from, to: to, Envelope: e, next: next}) {
			next(from, to, e)
		}
	}
}

// receive processes one message. The actor's own handler is next.
func (a *activation) receive(ctx actor.Context, next actor.ReceiveFunc) {
	switch ctx.Message().(type) {
	case *actor.Started:
		a.start(ctx, next)
	case *actor.Stopping:
		a.stop(ctx, next)
	case *actor.Restarting, *actor.Stopped:
		a.end(ctx, next)
	default:
		a.dispatch(ctx, next)
	}
}

// dispatch processes a message that is not about the actor's lifecycle.
func (a *activation) dispatch(ctx actor.Context, next actor.ReceiveFunc) {
	a.batch.beforeWork()
	resumed, failure := a.replies.arrival(ctx.Sender())
	if failure != nil { // for example, a supervisor has resumed the actor after a panic
		ctx.HandleNext([]actor.Envelope{ctx.Envelope()}) // for the next activation
		ctx.Stop(ctx.Self())
		return
	}
	switch m := ctx.Message().(type) {
	case *statepb.Reminder:
		a.alarm.remind(ctx, m, resumed, next)
	case *statepb.Look:
		if m.GetTurnOf() != "" && ctx.Sender() != nil {
			a.inbox.takeTurn(ctx, m)
		} else if !a.inbox.accept(ctx, m.GetHandoff()) {
			a.inbox.check(ctx)
		}
	case *posted:
		a.inbox.consume(ctx, m, resumed, next)
	default:
		if r, ctx := a.admit(ctx, resumed); r != nil {
			a.steps.handle(ctx, r, next)
		}
	}
}

// admit returns the request for a caller's message and the context for its handler, or nil if the handler must not
// run now. If the message was stashed or forwarded and has returned, resumed is its request.
func (a *activation) admit(ctx actor.Context, resumed *request) (*request, actor.Context) {
	switch {
	case resumed != nil && resumed.call != nil:
		return resumed, resumed.call.nested.in(ctx)
	case resumed != nil:
		return resumed, ctx
	case ctx.Sender() == nil:
		if a.throttle.pace(ctx) {
			return a.newRequest(ctx, commit.OneWay), ctx
		}
	case a.isKeyed(ctx.Envelope().Meta):
		return a.keys.admit(ctx)
	case !a.throttle.shed(ctx):
		return a.newRequest(ctx, commit.Request), ctx
	}
	return nil, ctx
}

// start loads the state, runs the *actor.Started handler and saves its changes.
func (a *activation) start(ctx actor.Context, next actor.ReceiveFunc) {
	if err := a.load(ctx); err != nil {
		ctx.Respond(err)
		ctx.Stop(ctx.Self())
		return
	}
	var deferred []booking
	r := a.newRequest(ctx, commit.OneWay)
	a.steps.handle(ctx, r, func(ctx actor.Context) {
		next(ctx)
		if s := a.steps.current(); ctx.Err() != nil { // the handler may have refused to start
			s.saves = false
		} else if s.saves && s.invalid == nil {
			var err error
			if deferred, err = a.state.deferDueReminders(ctx); err != nil {
				a.replies.fail(err)
			}
		}
	})
	err := a.replies.failed()
	if r.Broken() {
		err = r.cause
	}
	if err != nil {
		if !errors.Is(err, ErrStale) { // otherwise the next activation serves the callers
			ctx.Respond(err)
		}
		a.replies.fail(err)
	}
	a.state.replaceLater(deferred)
}

// load reads the identity's state from the store and registers the activation.
func (a *activation) load(ctx actor.Context) error {
	id, ok := cluster.IdentityOf(ctx)
	if !ok {
		return errors.New("state: only virtual actors can have persistent state; register the kind with cluster.WithKinds")
	}
	if err := checkIdentity(id); err != nil {
		return err
	}
	a.client.place = place{cluster.FromContext(ctx), id}
	transport := a.client.node.Remote()
	if transport == nil {
		return actor.ErrStopped // the node has been closed
	}
	a.client.types = transport.Types()
	a.client.queues = ctx.System().Internal(bridge.Key{}).Store(ctx)
	a.client.timing = newTiming(ctx)
	hint := &prefetch.Hint{Events: a.journal != nil, Keys: a.retention > 0}
	loading := context.Context(ctx)
	if hint.Events || hint.Keys {
		loading = prefetch.With(ctx, hint)
	}
	if err := a.state.load(loading, ctx.Fence()); err != nil {
		return err
	}
	a.state.index = newIndexing(a.indexes, a.state.value)
	a.home = ctx
	a.keys.stored.empty = a.state.version == 0
	if hint.Keys && hint.Found.Load() != nil {
		_ = a.keys.stored.loadKeys(loading, time.Now()) // the first request with a key retries
	}
	a.noSideEffects = ctx.Value(noSideEffectsKey{}) != nil
	if until, ok := a.refusals.Load(a.client.place); ok {
		a.batch.unbatched = until.(time.Time)
	}
	a.gate, _ = ctx.Actor().(outputGate)
	a.client.timing.loaded(ctx)
	a.enter(a)
	return nil
}

// stop runs the *actor.Stopping handler, unless the state may not match the store.
func (a *activation) stop(ctx actor.Context, next actor.ReceiveFunc) {
	if a.state.value == nil {
		return
	}
	a.steps.recordLate()
	panicked, _ := ctx.Value(grains.Failed{}).(bool)
	if a.steps.flush() && !panicked && !a.steps.retiring {
		a.steps.handle(ctx, a.newRequest(ctx, commit.OneWay), next)
	}
}

// end passes the instance's last message to the handler, and gives up on unfinished work.
func (a *activation) end(ctx actor.Context, next actor.ReceiveFunc) {
	if a.state.value == nil {
		return
	}
	if a.markEnded != nil {
		a.markEnded()
	}
	defer a.leave(a)
	defer a.replies.abandon()
	defer a.inbox.abandon()
	if _, stopped := ctx.Message().(*actor.Stopped); stopped && a.batch.unsaved() {
		a.replies.setFailure(errEnded) // it was killed, so it must not save
	}
	a.steps.flush()
	next(ctx)
}
