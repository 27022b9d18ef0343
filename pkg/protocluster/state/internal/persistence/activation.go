package persistence

import (
	"context"
	"sync"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/statepb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/commit"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/outbox"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/storeclient"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/subscriber"
)

// An activation adds persistence to one actor instance, from its start until it stops or restarts. It is the actor's middleware, so
// package actor passes every message to [activation.receive] instead of to the handler.
//
// The activation itself only decides which of its parts gets a message. lifecycle.go has its start and its end.
type activation struct {
	activationInfo

	// These decide whether a message reaches the handler.
	deduplicator deduplicator      // answers the repeats of requests with idempotency keys
	inbox        outbox.Inbox      // reads posted messages from the store, and puts them in order
	subscriber   subscriber.Filter // drops the publications of topics that an erasure has unsubscribed the grain from
	throttle     throttle          // delays or rejects messages while the store is overloaded

	// A message then passes these in order.
	runner      runner      // runs its handler
	workingCopy workingCopy // collects its changes, or undoes them
	batch       batch       // groups them into transactions
	saver       saver       // writes those to the store
	replier     replier     // reports its outcome

	schedules *schedules // turns the due times of the grain's schedules into calls

	// startPending is set while the *actor.Started handler of an erased grain is postponed. No handler has run yet.
	startPending bool

	pendingMu sync.Mutex // lets several goroutines that a handler waits for add to its pending changes

	// ended is canceled when the activation ends, which tells the work of grain.Await to give up. The handlers' context
	// would not do, because a restart doesn't cancel it. Both fields are nil until Await needs them.
	ended     context.Context //nolint:containedctx // it only signals, and is meant for context.AfterFunc
	signalEnd context.CancelFunc
}

// An activationInfo is what all parts of an activation share. Each part embeds it, and so also sees the settings of the Kind. It doesn't
// change once the state is loaded.
type activationInfo struct {
	*Kind

	actorCtx     actor.Context      // the context of *actor.Started, for work that belongs to no message
	client       storeclient.Client // calls the store for this identity, with retries
	timing       *timing            // nil unless the dashboard measures the node
	outputGate   outputGate         // nil unless the actor has streams, whose messages must wait for saves too
	safeToRepeat bool               // the kind has the option state.SafeToRepeat
}

// newActivation connects the parts of an activation to each other.
func newActivation(k *Kind) *activation {
	a := &activation{Kind: k}
	info := &a.activationInfo
	a.deduplicator = deduplicator{activationInfo: info, runner: &a.runner, replier: &a.replier, throttle: &a.throttle}
	a.schedules = &schedules{activation: a}
	a.throttle = throttle{activationInfo: info, batch: &a.batch}
	a.runner = runner{activationInfo: info, workingCopy: &a.workingCopy, batch: &a.batch, replier: &a.replier,
		storedReplies: &a.deduplicator.storedReplies, inbox: &a.inbox, schedules: a.schedules, throttle: &a.throttle}
	a.workingCopy = workingCopy{activationInfo: info, codec: k.Codec(), saver: &a.saver}
	a.saver = saver{activationInfo: info, inbox: &a.inbox}
	a.batch = batch{activationInfo: info, saver: &a.saver, replier: &a.replier}
	a.replier = replier{activationInfo: info, recordAsyncAnswers: a.runner.recordAsyncAnswers}
	return a
}

// receive is the receiver middleware. Package actor calls it when an actor starts, and again each time the actor restarts, so each actor
// instance gets an activation of its own.
func (k *Kind) receive(handler actor.ReceiveFunc) actor.ReceiveFunc {
	a := newActivation(k)
	return func(ctx actor.Context) { a.receive(ctx, handler) }
}

// receive processes one message.
func (a *activation) receive(ctx actor.Context, handler actor.ReceiveFunc) {
	switch ctx.Message().(type) {
	case *actor.Started:
		a.start(ctx, handler)
	case *actor.Stopping:
		a.stop(ctx, handler)
	case *actor.Restarting, *actor.Stopped:
		a.subscriber.Release(ctx) // returns any publications that were set aside to the mailbox, for the next activation
		a.end(ctx, handler)
	default:
		a.dispatch(ctx, handler)
	}
}

// dispatch processes a message that is not about the actor's lifecycle.
func (a *activation) dispatch(ctx actor.Context, handler actor.ReceiveFunc) {
	a.batch.startOverdueTimer() // this message may take long, and must not delay the save of earlier ones indefinitely

	// A message that was stashed or forwarded may come back. resumed is then its trackedMessage, and otherwise nil.
	resumed, fatalErr := a.replier.resumedBy(ctx.Sender())
	if fatalErr != nil {
		// This activation can save nothing more, for example because a supervisor has resumed the actor after a panic. The message is
		// left for the next one.
		returnToMailbox(ctx, ctx.Envelope())
		ctx.Stop(ctx.Self())
		return
	}

	// A late publication must not bring an erased grain back. Such a publication is dropped here, and the grain's postponed
	// *actor.Started handler runs only for a message that gets past that check.
	if !a.subscriber.Admits(ctx, &a.client, a.saver.erasedAt.Load()) {
		return
	}
	if a.startPending && !a.startLazily(ctx, handler) {
		return
	}

	switch message := ctx.Message().(type) {
	case *statepb.Reminder: // a reminder that is due
		a.handleReminder(ctx, message, resumed, handler)
	case *statepb.Look: // a notification that posted messages are waiting in the store
		a.inbox.Look(ctx, message)
	case *outbox.Attempt: // a posted message that the inbox has read
		a.handlePosted(ctx, message, resumed, handler)
	default:
		msg, handlerCtx := a.admit(ctx, resumed)
		if msg != nil {
			a.runner.handle(handlerCtx, msg, handler)
		}
	}
}

// admit decides whether the handler runs for a request or a one-way message. If so, it returns the trackedMessage and the context for
// the handler. It returns nil if the message has been answered, rejected or postponed instead. The argument resumed is nil unless the
// message has come back after it was stashed or forwarded.
func (a *activation) admit(ctx actor.Context, resumed *trackedMessage) (*trackedMessage, actor.Context) {
	if resumed != nil {
		if resumed.keyed != nil { // the calls that its handler makes get keys that are derived from the request's own
			ctx = resumed.keyed.HandlerContext(ctx)
		}
		return resumed, ctx
	}

	// The actor may have stashed a request that it had answered, and then restarted. Onward turns that request into a one-way
	// message, so that it doesn't count as a repeat of its own idempotency key.
	ctx = ctx.System().Internal(hooks.Key{}).Onward(ctx)

	if ctx.Sender() == nil {
		return a.admitOneWay(ctx), ctx
	}
	if a.isKeyed(ctx.Envelope().Meta) {
		return a.deduplicator.admit(ctx)
	}

	// It is a request without a key, which only an overloaded store keeps from running.
	if !a.throttle.admitRequest(ctx) {
		return nil, ctx
	}
	return a.newTrackedMessage(ctx, commit.UnkeyedRequest), ctx
}

// admitOneWay is admit for a message without a caller. It returns nil if the message has been postponed because the store is overloaded.
func (a *activation) admitOneWay(ctx actor.Context) *trackedMessage {
	// If the message has had to queue for the store, the ticket lets its save use the permit that it has waited for.
	ticket, mayRun := a.throttle.awaitSavePermit(ctx)
	if !mayRun {
		return nil
	}

	msg := a.newTrackedMessage(ctx, commit.OneWay)
	msg.noCallerWaits = true
	msg.saveTicket = ticket
	return msg
}

// onActorGoroutine reports whether the calling goroutine is running the actor.
func (i *activationInfo) onActorGoroutine() bool {
	return i.actorCtx.System().Internal(hooks.Key{}).InTurn(i.actorCtx)
}

// warnIfNotServed warns if nothing on this member delivers the reminders and posted calls of the kind's store.
func (i *activationInfo) warnIfNotServed() { i.schedulers.WarnIfNotServed(&i.client) }

// A nodeIdentity is the key under which an activation leaves something in the Kind for the identity's next activation on the same node.
// It includes the node, because several nodes in one process may share a Kind.
type nodeIdentity struct {
	node *cluster.Cluster
	id   cluster.Identity
}

func (i *activationInfo) nodeIdentity() nodeIdentity {
	return nodeIdentity{i.client.Node(), i.client.ID()}
}

// messageIs reports whether the message of ctx is a T.
func messageIs[T any](ctx actor.Context) bool {
	_, ok := ctx.Message().(T)
	return ok
}

// returnToMailbox puts messages at the front of the mailbox of ctx's actor. If the actor is stopping, the next activation gets them.
func returnToMailbox(ctx actor.Context, messages ...actor.Envelope) {
	actor.Internal(hooks.Key{}).HandleNext(ctx, messages)
}
