// Package reminder sends each stored reminder to its identity when it is due. That includes the reminders of schedules.
// A schedule is a grain's rule for when to call one of its own methods, and its reminder holds its next time. In a driver.Change,
// reminders are in the field Appointments. Until they are saved, an activation keeps them in [Changes].
//
// A reminder is a row with the time of its next occurrence (row.go). The rows are divided into 32 partitions by identity,
// and each partition has a scheduler (scheduler.go), which is itself a virtual actor. Every second, it reads the rows that
// are due soon, and sends each one on time. If the handler succeeds, the scheduler advances or deletes the row, and
// otherwise it retries (attempt.go). A scheduler with no reminders of its own reads less often. A schedule that waits for its
// last call is postponed until the end of that call wakes it (waiting.go). The overdue schedules of one identity are sent in
// the order of their times (order.go). A member's schedulers read at the same time, so that a store can serve them in one round trip.
//
// The schedulers of one store are the identities of a delivery kind (kind.go). Its hosts keep them active, and also sweep the
// store's outbox. Join adds such a kind for each store, unless the application has registered state.Reminders. Members with
// different kinds can end up with several delivery kinds for one database. The view then gives each of them an assignment of the
// reminders, and each stands by to take over those that no other delivers (assignment.go).
//
// Invariants:
//
//   - Delivery is at least once. An occurrence keeps its ID through every retry. A handler that makes changes advances or
//     deletes the row itself, in their transaction (package persistence).
//   - A scheduler reads ahead, so what it sends may have been canceled. The receiver, in package persistence, checks the store first.
//   - Setting a reminder gives it a new random serial, and the store ignores a scheduler's update for any other serial. A late
//     scheduler therefore never overwrites a reminder that its identity has replaced.
package reminder
