// Package persistence runs the actors of a kind that has stored state. For each actor, it loads the state, runs the handlers, saves their
// changes, and only then sends their replies. Package commit decides the outcome of each message, and this package carries that out.
//
// Start with exactlyonce.go, which follows one request from the load to the reply.
//
// # Terms
//
//   - A step is one run of a handler, or of a continuation: a callback that the actor runs later for the same message, as after
//     grain.Await. A call of state.Save ends one step and begins the next. A handler may also stash its message, which sets the
//     message aside to be handled again later. A step is invalid if it has broken a rule, or its changes can't be stored. It then fails.
//   - The working copy is the state in memory. The pending changes are everything else to save with it, such as events and reminders.
//     A savepoint can undo both. If discarded changes may remain in memory, the activation stops, and the next one reloads the state.
//   - An activation's fatal error is the reason why it saves nothing more, such as a failed save or a panic.
//   - An answer is a reply, an error, or the forwarding of a request to another actor. A proxy sender is a PID that replaces a
//     request's sender, so that the answer passes through the activation even if another actor sends it.
//   - A keyed request has an idempotency key. A repeat is a request whose key has been seen before.
//   - A posted message is one that a handler has sent with state.Post, through the store's outbox table. A reminder is a timer in the
//     store, which a scheduler sends to the grain. Both stay stored, and are retried until they are done. If one saves changes before its
//     last step, it also stores a placeholder: an outbox row which says that the message has begun, and must not run again.
//   - A posted call is a posted message that calls a method. A scheduled call is one that a grain's schedule makes.
//   - A publication is a message to the subscribers of a topic. To erase a grain is to delete its stored data and its subscriptions.
//   - An incoming filter is the application's middleware around the handler.
//   - A read is a step that is declared not to change the state. An audit checks that a step has kept such a promise.
//   - A Manual kind saves only when a handler calls state.Save.
//   - A journal is a kind that stores events, and from time to time a snapshot of its state (package journal).
//
// # Stages
//
// A [Kind] is installed as middleware, and creates an activation for each actor (lifecycle.go). A message then passes these stages:
//
//  1. The activation (activation.go) decides whether the handler runs. A request may be a repeat (dedupe.go), or the store may be
//     overloaded (throttle.go). Posted messages (posted.go) and reminders (reminder_due.go) have checks of their own. A message that
//     is admitted becomes a trackedMessage.
//  2. The runner (runner.go) sets a savepoint and runs a step, which changes the working copy (workingcopy.go).
//  3. A stepFinisher (finish.go) keeps or discards the step's changes. It produces a finishedStep, which has a copy of what to save,
//     and the results to report afterward.
//  4. The batch (batch.go) commits one step, or with state.BatchCommits several, in one transaction, which the saver (saver.go) writes.
//  5. The replier (reply.go) then sends the one-way messages, the publications and the replies (report.go). If the save has failed, it
//     sends errors instead, the activation stops, and the later one-way messages of a batch return to the mailbox.
//
// A call that the library cancels runs again instead of failing (interrupt.go). await.go has the rules for grain.Await, and
// longcall.go defers a handoff for the calls that use it. A grain's schedules are in schedule.go.
//
// # Invariants
//
//   - No reply leaves before the changes that it might reveal are saved.
//   - A message's changes, its stored reply, the deletion of its outbox row and the messages that it posts are saved together.
//   - An activation has at most one save in progress. After one has failed, it saves nothing more.
//
// Only the actor's own goroutine uses an activation's parts, with three exceptions that have locks: any goroutine may
// answer a request (async.go), a goroutine that a handler waits for may add to the pending changes (handler.go), and a timer
// commits a batch that a slow handler would delay.
package persistence
