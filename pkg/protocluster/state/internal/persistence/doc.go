// Package persistence runs one stored actor: it loads the state, runs the handlers, saves their changes, and only then sends
// their replies. Package commit decides the outcome of each message, and this package carries that out.
//
// Start with exactlyonce.go, which follows one request from the load to the reply.
//
// # Terms
//
//   - A step is one run of a handler, or of a continuation: a callback that the actor runs later for the same message, as after
//     grain.Await. A handler may also stash its message, which sets it aside to be handled again later.
//   - The working copy is the state in memory. The pending changes are everything else to save with it, such as events and reminders.
//     A savepoint can undo both. If discarded changes may remain in memory, the activation stops, and the next one reloads the state.
//   - An answer is a reply, an error, or the forwarding of the request to another actor. A proxy sender is a PID that
//     replaces a request's sender, so that the answer passes through the activation.
//   - A repeat is a request whose idempotency key has been seen before.
//   - A posted message is one that a handler has sent with state.Post, through the store's outbox table.
//   - A Manual kind saves only when a handler calls state.Save.
//   - A journal is a kind that stores events, and from time to time a snapshot of its state (package journal).
//
// # Stages
//
// A [Kind] is installed as middleware, and creates an activation for each actor. A message then passes these stages:
//
//  1. activation.go dispatches it. A request may turn out to be a repeat (dedupe.go), or be rejected because an overloaded store
//     could not save it in time (throttle.go). A message without a caller waits for a permit instead. Posted calls come from package
//     outbox (posted.go), and reminders from package reminder (reminder.go). An erased grain drops the publications of its former
//     topics (package subscriber). What is admitted becomes a request (trackedmessage.go).
//  2. The runner (step.go) sets a savepoint (savepoint.go) and runs a step, which changes the working copy (workingcopy.go).
//     Package mapfield tracks and undoes the changes to a state.Map.
//  3. finish.go keeps or discards the step's changes. It leaves a copy of what to save, and the results to report afterward
//     (finishedstep.go).
//  4. batch.go commits one step, or with BatchCommits several, in one transaction, which saver.go writes.
//  5. The replier (reply.go) then sends the one-way messages (sends.go) and the replies. If the save has failed, it sends errors
//     instead, the activation stops, and the later one-way messages of a batch return to the mailbox.
//
// A call that the library cancels runs again instead of failing (failure.go). await.go has the rules for grain.Await, and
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
