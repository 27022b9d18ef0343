package persistence

import (
	"errors"
	"fmt"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/commit"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/dedupe"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/prefetch"
)

// This file starts and ends an activation. Package actor announces each stage of an actor's life with a message:
//
//   - *actor.Started leads to start, which loads the state.
//   - *actor.Stopping leads to stop. It is the last chance to save.
//   - *actor.Stopped and *actor.Restarting lead to end, which gives up any unfinished work.
//
// The application's handler receives these messages too, and may change the state for the first two.

// start loads the state, and runs the *actor.Started handler.
//
// If the grain is erased, that handler is postponed until a message is admitted, because it could save a new state. The activation
// may have been caused by a late publication, which must not bring the grain back.
func (a *activation) start(ctx actor.Context, handler actor.ReceiveFunc) {
	if err := a.load(ctx); err != nil {
		ctx.Respond(err) // the waiting callers get the error
		ctx.Stop(ctx.Self())
		return
	}

	// The cluster may forbid the postponement, for example after a restart.
	a.startPending = a.saver.record.erased && lazyStarterOf(ctx).MayStartLate()
	if !a.startPending {
		a.runStarted(ctx, handler)
	}
}

// load connects the activation's parts to the store, loads the state, and registers the activation with its Kind.
func (a *activation) load(ctx actor.Context) error {
	// Create the client for the store. If the dashboard measures this node, the client reports how long each read takes.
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

	// The hint invites the store to fetch the events and the idempotency keys in the same round trip as the state. Patient
	// lets the load of a large state take as long as data keeps arriving.
	hint := &prefetch.Hint{Events: a.Journal() != nil, Keys: a.deduplicates(), Now: a.client.Now(), Patient: true}
	if err := a.loadState(ctx, hint); err != nil {
		return fmt.Errorf("state: load %s: %w", a.client.ID(), err)
	}

	// Create the parts that need the client: the inbox for posted messages, and the table of stored replies.
	a.actorCtx = ctx
	a.inbox = a.outbox.NewInbox(ctx, &a.client, inboxOwner{a})
	a.deduplicator.storedReplies = dedupe.NewTable(&a.client, a.saver.neverSaved(), a.warnIfNotServed)
	if hint.Keys && hint.Found.Load() != nil { // the store has followed the hint
		a.deduplicator.storedReplies.Preload(prefetch.With(ctx, hint))
	}

	// Read the settings that come from the actor rather than from the Kind's own fields.
	a.safeToRepeat = ctx.Value(safeToRepeatKey{}) != nil
	a.outputGate, _ = ctx.Actor().(outputGate)

	if until, ok := a.unbatchedUntil.Load(a.nodeIdentity()); ok { // an earlier activation has turned batching off for a while
		a.batch.suspendedUntil = until.(time.Time)
	}

	a.timing.reportLoad(ctx)
	a.timing.reportVersion(a.saver.version)
	a.register(a) // from now on, functions such as state.Of find the activation
	return nil
}

// runStarted runs the *actor.Started handler as a step, and saves its changes. If the step or its save fails, so does the start.
func (a *activation) runStarted(ctx actor.Context, handler actor.ReceiveFunc) {
	a.workingCopy.saveOverdueSnapshot(ctx) // only for a journal that was slow to load

	// The handler may set a reminder with the name of a stored one that is due. Saving it would replace the due reminder, which might then
	// never fire. Such a reminder is deferred: it is left out of this step's save, and goes into the next save.
	var deferred []driver.Reminder
	msg := a.newTrackedMessage(ctx, commit.OneWay)
	a.runner.handle(ctx, msg, func(ctx actor.Context) {
		handler(ctx)

		step := a.runner.currentStep()
		if ctx.Err() != nil { // the handler may have refused to start, by stopping the actor
			step.savesOnReturn = false
		}
		willBeSaved := step.savesOnReturn && step.invalidErr == nil
		if !willBeSaved {
			return
		}

		var err error
		deferred, err = a.deferDueReminders(ctx)
		if err != nil {
			a.replier.failAndStop(err)
		}
	})

	// If the step or its save has failed, tell the waiting callers and stop.
	err := a.replier.fatalError()
	if msg.Broken() { // the step was discarded, for example because its changes can't be stored
		err = msg.failureCause
	}
	if err != nil {
		if !errors.Is(err, driver.ErrStale) { // after a version conflict, the next activation serves the waiting callers
			ctx.Respond(err)
		}
		a.replier.failAndStop(err)
	}

	for _, r := range deferred { // they become pending changes again, for the next save
		a.workingCopy.setReminder(r)
	}
}

// startLazily runs the *actor.Started handler that start has postponed, and reports whether to handle the message of ctx now.
func (a *activation) startLazily(ctx actor.Context, handler actor.ReceiveFunc) bool {
	if messageIs[*actor.ReceiveTimeout](ctx) { // the grain has become idle without any message that needed it, so stop it unstarted
		ctx.Poison(ctx.Self())
		return false
	}

	a.startPending = false
	return lazyStarterOf(ctx).StartLate(ctx, func(ctx actor.Context) { a.runStarted(ctx, handler) })
}

// A lazyStarter is the cluster's own record of the activation, which has to know when the start is postponed and whether it then fails.
type lazyStarter interface {
	MayStartLate() bool
	StartLate(ctx actor.Context, handler actor.ReceiveFunc) (canHandle bool)
}

func lazyStarterOf(ctx actor.Context) lazyStarter {
	return handleOf(ctx).(lazyStarter)
}

// stop saves the steps that are waiting, and then runs the *actor.Stopping handler as a last step.
func (a *activation) stop(ctx actor.Context, handler actor.ReceiveFunc) {
	if !a.workingCopy.loaded() || a.startPending { // the *actor.Started handler has not run
		return
	}

	a.runner.recordAsyncAnswers() // stores any answers that other goroutines have queued
	panicked, _ := ctx.Value(grains.Failed{}).(bool)
	canSave := a.runner.flush()

	// After a panic, a failed save or an incomplete undo, the state in memory may have changes that must not be saved.
	stateIsSound := canSave && !panicked && !a.runner.needsReload
	if stateIsSound {
		msg := a.newTrackedMessage(ctx, commit.OneWay)
		msg.noCallerWaits = true
		a.runner.handle(ctx, msg, handler)
	}
}

// end passes *actor.Restarting or *actor.Stopped to the handler, and gives up on unfinished work.
func (a *activation) end(ctx actor.Context, handler actor.ReceiveFunc) {
	if !a.workingCopy.loaded() {
		return
	}
	if a.signalEnd != nil {
		a.signalEnd() // the work of grain.Await can stop, because its continuation will not run
	}

	// Long-running calls may have delayed the grain's move to another member (longcall.go). They no longer do.
	moveWasDelayed := a.moveDelayer().EndAllCalls()

	// The cleanup is deferred, so that it runs after the handler, even if that panics. It runs from the bottom up.
	if moveWasDelayed {
		defer a.inbox.HandOff() // tells the next activation about the posted messages that were held back
	}
	defer a.inbox.CancelContexts() // those of the unfinished posted messages
	defer a.unregister(a)
	defer a.replier.abandon() // tells the senders of repeats and reminders to retry
	defer a.inbox.Abandon()   // ends the attempts at posted messages

	// A graceful stop would have saved the batch. If steps are still waiting, the actor was killed, and must not save them.
	if messageIs[*actor.Stopped](ctx) && a.batch.hasPending() {
		a.replier.setFatalError(errEnded)
	}
	a.runner.flush() // after a fatal error, this only reports the steps as not saved

	if !a.startPending { // a handler that has not seen the start doesn't see the end either
		handler(ctx)
	}
}
