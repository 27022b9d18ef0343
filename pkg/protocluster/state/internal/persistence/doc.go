// Package persistence runs one stored actor: it loads the state, runs the handlers, saves their changes, and only then sends
// their replies. Package commit decides the outcome of each message, and this package carries that out.
//
// A [Kind] is installed as middleware, and creates an activation for each actor. A message then passes these stages:
//
//  1. activation.go dispatches it. A request with an idempotency key may turn out to be a repeat (dedupe.go), and one that
//     an overloaded store could not save in time is rejected (throttle.go). A message without a caller waits for its permit
//     instead. Posted calls come from package outbox (posted.go), and reminders from package reminder
//     (reminder.go). An erased grain drops the publications of its former topics (package subscriber).
//     What is admitted becomes a request (request.go).
//  2. The runner (step.go) runs a step: the handler, or one of its continuations. The step changes the working copy
//     (workingcopy.go), which is the state in memory plus the pending changes, which are everything else to save. A savepoint can undo that
//     (savepoint.go). Package mapfield does both for the entries of a state.Map.
//  3. finish.go finishes the step. It keeps or discards the changes, and turns the step into a pending commit (pendingcommit.go): a copy of
//  what to
//     save, and the results to report afterward.
//  4. batch.go commits one entry, or with BatchCommits several, in one transaction, which saver.go writes.
//  5. The replier (reply.go) then sends the one-way messages (sends.go) and the replies.
//     If the save has failed, it sends errors instead, and the activation stops.
//     The later one-way messages of a batch then return to the mailbox.
//
// A call that the library cancels runs again instead of failing (failure.go). await.go has the rules for grain.Await, and
// longcall.go delays a move to another member for the calls that use it.
//
// A grain's schedules are in schedule.go. The comments use these terms:
//
//   - A continuation is a callback that the actor runs later for the same message, as after grain.Await. A handler may
//     also stash its message, which sets it aside to be handled again later.
//   - An answer is a reply, an error, or the forwarding of the request to another actor. A proxy sender is a PID that
//     replaces a request's sender, so that the answer passes through the activation.
//   - A Manual kind saves only when a handler calls state.Save. A journal
//     is a kind that stores events (package journal).
//   - If discarded changes may remain in memory, the activation stops, and the next one reloads the state.
//
// Invariants:
//
//   - No reply leaves before the changes that it might reveal are saved.
//   - A message's changes, its stored reply, the deletion of its outbox row and the messages that it posts are saved together.
//   - An activation has at most one save in progress. After one has failed, it saves nothing more.
//
// Only the actor's own goroutine uses an activation's parts, with three exceptions that have locks: any goroutine may
// answer a request (async.go), a goroutine that a handler waits for may add to the pending changes (handler.go), and a timer
// commits a batch that a slow handler would delay.
package persistence
