package persistence

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/statepb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/commit"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/dedupe"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/outbox"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/prefetch"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/storeclient"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/subscriber"
)

// This file creates the parts of an activation, and passes each message to the right one.

// An activation runs the handlers of one actor instance, from its start until it stops or restarts. It only
// dispatches messages, and its parts do the rest. Package commit decides what becomes of each message.
type activation struct {
	activationInfo

	// These decide whether a message reaches the handler.
	deduplicator deduplicator      // requests with idempotency keys
	inbox        outbox.Inbox      // posted messages
	subscriber   subscriber.Filter // publications
	throttle     throttle          // any message, while the store is overloaded

	schedules    *schedules
	startPending bool // the grain is erased, and no handler has run, not even that of *actor.Started; see package subscriber

	// A message then passes these in order.
	runner      runner      // runs its handler
	workingCopy workingCopy // collects its changes, or undoes them
	batch       batch       // groups them into transactions
	saver       saver       // writes those to the store
	replier     replier     // reports its outcome

	pendingMu sync.Mutex // lets the goroutines that a handler waits for add to its changes

	// ended is canceled when the activation ends, which tells the work of grain.Await to give up. The handlers' context
	// would not do, because a restart doesn't cancel it. Both fields are nil until Await needs them.
	ended     context.Context //nolint:containedctx // it only signals, and is meant for context.AfterFunc
	signalEnd context.CancelFunc
}

// An activationInfo is what all parts of an activation share. It doesn't change once the state is loaded.
type activationInfo struct {
	*Kind

	actorCtx     actor.Context // the context of *actor.Started, for work that belongs to no message
	client       storeclient.Client
	timing       *timing    // nil unless the dashboard measures the node
	outputGate   outputGate // nil unless the actor implements outputGate
	safeToRepeat bool
}

// onActorGoroutine reports whether the calling goroutine is running the actor.
func (i *activationInfo) onActorGoroutine() bool {
	return i.actorCtx.System().Internal(hooks.Key{}).InTurn(i.actorCtx)
}

func (i *activationInfo) nodeIdentity() nodeIdentity {
	return nodeIdentity{i.client.Node(), i.client.ID()}
}

// warnIfNotServed warns if nothing on this member delivers the reminders and posted calls of the kind's store.
func (i *activationInfo) warnIfNotServed() { i.schedulers.WarnIfNotServed(&i.client) }

func newActivation(k *Kind) *activation {
	a := &activation{Kind: k}
	i := &a.activationInfo
	a.deduplicator = deduplicator{activationInfo: i, runner: &a.runner, replier: &a.replier, throttle: &a.throttle}
	a.schedules = &schedules{activation: a}
	a.throttle = throttle{activationInfo: i, batch: &a.batch}
	a.runner = runner{activationInfo: i, workingCopy: &a.workingCopy, batch: &a.batch, replier: &a.replier,
		storedReplies: &a.deduplicator.storedReplies, inbox: &a.inbox, schedules: a.schedules, throttle: &a.throttle}
	a.workingCopy = workingCopy{activationInfo: i, codec: k.Codec(), saver: &a.saver}
	a.saver = saver{activationInfo: i, inbox: &a.inbox}
	a.batch = batch{activationInfo: i, saver: &a.saver, replier: &a.replier}
	a.replier = replier{activationInfo: i, recordAsyncAnswers: a.runner.recordAsyncAnswers}
	return a
}

// receive is the receiver middleware. It is called again each time the actor restarts.
func (k *Kind) receive(next actor.ReceiveFunc) actor.ReceiveFunc {
	a := newActivation(k)
	return func(ctx actor.Context) { a.receive(ctx, next) }
}

// wrapContinuation wraps a continuation so that it runs as a further step of the current message.
func (k *Kind) wrapContinuation(ctx actor.Context, then grains.Continuation) grains.Continuation {
	if a := k.activationByHandle(handleOf(ctx)); a != nil {
		return a.runner.wrapContinuation(ctx, then)
	}
	return then
}

// send is the sender middleware. It makes replies and forwarded requests wait until the state has been saved.
func (k *Kind) send(next actor.SendFunc) actor.SendFunc {
	return func(from actor.Context, to *actor.PID, e actor.Envelope) {
		a := k.activationByHandle(from.Value(grains.ActivationKey{}))
		if a == nil || !a.replier.intercept(heldAnswer{from: from, to: to, Envelope: e, sendFunc: next}) {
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
		a.subscriber.Release(ctx) // for the next activation
		a.end(ctx, next)
	default:
		a.dispatch(ctx, next)
	}
}

// dispatch processes a message that is not about the actor's lifecycle.
func (a *activation) dispatch(ctx actor.Context, next actor.ReceiveFunc) {
	a.batch.startOverdueTimer()
	resumed, failure := a.replier.resumedBy(ctx.Sender())
	if failure != nil { // for example, a supervisor has resumed the actor after a panic
		actor.Internal(hooks.Key{}).HandleNext(ctx, []actor.Envelope{ctx.Envelope()}) // for the next activation
		ctx.Stop(ctx.Self())
		return
	}

	if !a.subscriber.Admits(ctx, &a.client, a.saver.erasedAt.Load()) {
		return
	}
	if a.startPending && !a.startLazily(ctx, next) {
		return
	}

	switch m := ctx.Message().(type) {
	case *statepb.Reminder:
		a.handleReminder(ctx, m, resumed, next)
	case *statepb.Look:
		a.inbox.Look(ctx, m)
	case *outbox.Attempt:
		a.handlePosted(ctx, m, resumed, next)
	default:
		if r, ctx := a.admit(ctx, resumed); r != nil {
			a.runner.handle(ctx, r, next)
		}
	}
}

// admit returns the request for a caller's message and the context for its handler, or nil if the handler must not
// run now. If the message was stashed or forwarded and has returned, resumed is its request.
func (a *activation) admit(ctx actor.Context, resumed *trackedMessage) (*trackedMessage, actor.Context) {
	// The actor may have stashed a request that it had answered, and then restarted. Onward turns that request into a one-way
	// message, so that it doesn't count as a repeat of its own idempotency key.
	if resumed == nil {
		ctx = ctx.System().Internal(hooks.Key{}).Onward(ctx)
	}

	switch {
	case resumed != nil && resumed.keyed != nil:
		return resumed, resumed.keyed.HandlerContext(ctx)
	case resumed != nil:
		return resumed, ctx
	case ctx.Sender() == nil:
		return a.admitOneWay(ctx), ctx
	case a.isKeyed(ctx.Envelope().Meta):
		return a.deduplicator.admit(ctx)
	}

	if a.throttle.delayOrReject(ctx) {
		return nil, ctx
	}
	return a.newTrackedMessage(ctx, commit.UnkeyedRequest), ctx
}

// admitOneWay returns the request for a message without a caller, or nil if the message must wait for an overloaded store.
func (a *activation) admitOneWay(ctx actor.Context) *trackedMessage {
	ticket, mayRun := a.throttle.awaitSavePermit(ctx)
	if !mayRun {
		return nil
	}
	r := a.newTrackedMessage(ctx, commit.OneWay)
	r.noCallerWaits = true
	r.saveTicket = ticket
	return r
}

// start loads the state, and runs the *actor.Started handler unless the grain is erased.
func (a *activation) start(ctx actor.Context, next actor.ReceiveFunc) {
	if err := a.load(ctx); err != nil {
		ctx.Respond(err)
		ctx.Stop(ctx.Self())
		return
	}

	a.startPending = a.saver.record.erased && lateStarterOf(ctx).MayStartLate()
	if !a.startPending {
		a.runStarted(ctx, next)
	}
}

// A lateStarter is the value of grains.ActivationKey.
type lateStarter interface {
	MayStartLate() bool
	StartLate(ctx actor.Context, handler actor.ReceiveFunc) (canHandle bool)
}

func lateStarterOf(ctx actor.Context) lateStarter {
	return ctx.Value(grains.ActivationKey{}).(lateStarter)
}

// startLazily runs the *actor.Started handler of an activation that starts lazily, and reports whether to handle the message of ctx now.
func (a *activation) startLazily(ctx actor.Context, next actor.ReceiveFunc) bool {
	if _, isIdle := ctx.Message().(*actor.ReceiveTimeout); isIdle { // no message has asked for the grain
		ctx.Poison(ctx.Self())
		return false
	}

	a.startPending = false
	return lateStarterOf(ctx).StartLate(ctx, func(ctx actor.Context) { a.runStarted(ctx, next) })
}

// runStarted runs the *actor.Started handler and saves its changes.
func (a *activation) runStarted(ctx actor.Context, next actor.ReceiveFunc) {
	a.workingCopy.saveOverdueSnapshot(ctx)
	var deferred []driver.Reminder
	r := a.newTrackedMessage(ctx, commit.OneWay)
	a.runner.handle(ctx, r, func(ctx actor.Context) {
		next(ctx)
		s := a.runner.currentStep()
		if ctx.Err() != nil { // the handler may have refused to start
			s.savesOnReturn = false
		}
		if !s.savesOnReturn || s.invalidErr != nil {
			return
		}

		var err error
		deferred, err = a.deferDueReminders(ctx)
		if err != nil {
			a.replier.failAndStop(err)
		}
	})

	err := a.replier.fatalError()
	if r.Broken() {
		err = r.failureCause
	}

	if err != nil {
		if !errors.Is(err, driver.ErrStale) { // after a version conflict, the next activation serves the waiting callers
			ctx.Respond(err)
		}
		a.replier.failAndStop(err)
	}
	for _, r := range deferred { // see deferDueReminders; the next save stores these
		a.workingCopy.setReminder(r)
	}
}

// load connects the activation's parts to the store, loads the state, and registers the activation.
func (a *activation) load(ctx actor.Context) error {
	var onRead func(began time.Time)
	a.timing = newTiming(ctx)
	if a.timing != nil {
		onRead = a.timing.reportRead
	}
	client, err := a.backend.ForActor(ctx, onRead)
	if err != nil {
		return err
	}
	a.client = client

	hint := &prefetch.Hint{Events: a.Journal() != nil, Keys: a.deduplicates(), Now: a.client.Now(), Patient: true}
	if err := a.loadState(ctx, hint); err != nil {
		return fmt.Errorf("state: load %s: %w", a.client.ID(), err)
	}

	a.actorCtx = ctx
	a.inbox = a.outbox.NewInbox(ctx, &a.client, inboxOwner{a})
	a.deduplicator.storedReplies = dedupe.NewTable(&a.client, a.saver.version == 0, a.warnIfNotServed)
	if hint.Keys && hint.Found.Load() != nil {
		a.deduplicator.storedReplies.Preload(prefetch.With(ctx, hint))
	}

	a.safeToRepeat = ctx.Value(safeToRepeatKey{}) != nil
	if until, ok := a.unbatchedUntil.Load(a.nodeIdentity()); ok {
		a.batch.suspendedUntil = until.(time.Time)
	}
	a.outputGate, _ = ctx.Actor().(outputGate)
	a.timing.reportLoad(ctx)
	a.timing.reportVersion(a.saver.version)
	a.register(a)
	return nil
}

// stop runs the *actor.Stopping handler, unless the state may not match the store.
func (a *activation) stop(ctx actor.Context, next actor.ReceiveFunc) {
	if !a.workingCopy.loaded() || a.startPending {
		return
	}
	a.runner.recordAsyncAnswers()
	panicked, _ := ctx.Value(grains.Failed{}).(bool)
	canSave := a.runner.flush()
	if canSave && !panicked && !a.runner.needsReload {
		r := a.newTrackedMessage(ctx, commit.OneWay)
		r.noCallerWaits = true
		a.runner.handle(ctx, r, next)
	}
}

// end passes *actor.Restarting or *actor.Stopped to the handler, and gives up on unfinished work.
func (a *activation) end(ctx actor.Context, next actor.ReceiveFunc) {
	if !a.workingCopy.loaded() {
		return
	}
	if a.signalEnd != nil {
		a.signalEnd()
	}
	if moveWasDelayed := a.moveDelayer().EndAllCalls(); moveWasDelayed {
		defer a.inbox.HandOff()
	}
	defer a.inbox.CancelContexts()
	defer a.unregister(a)
	defer a.replier.abandon()
	defer a.inbox.Abandon()
	if _, stopped := ctx.Message().(*actor.Stopped); stopped && a.batch.hasPending() {
		a.replier.setFatalError(errEnded) // a graceful stop would have saved the batch, so the actor was killed and must not save
	}
	a.runner.flush()
	if !a.startPending {
		next(ctx)
	}
}
