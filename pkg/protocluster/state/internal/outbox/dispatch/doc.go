// Package dispatch decides when the calls of a limited method start. It has no I/O, clocks or goroutines; package outbox
// carries out its decisions. Package delivery decides when a call joins the queue, and what becomes of it afterward.
//
// # Why the limit holds
//
// A call needs a place to run. The method's [Ledger] says how many places each member holds. It is a single stored record,
// and every change is a compare-and-swap, so the changes happen one after another. Three rules do the rest:
//
//  1. The ledger grants a [Claim] only if all members together hold fewer places than the limit.
//  2. A member runs a call only after it has learned that a ledger with the grant was stored. If it can't tell, it doesn't run
//     the call.
//  3. A member's count falls in only two ways. Either the member reports a lower one, which still includes every attempt that has
//     not ended and every claim that it may yet use. An interrupted attempt ends once its canceled work has returned, or
//     after ten seconds. Or a view (the agreed list of members) that is newer than the member's last report lacks the member. It has
//     then exited, or its lease has expired, which has canceled its attempts.
//
// So a member's count is never below what it is running, and rule 1 keeps the sum within the limit. Silence frees nothing. The
// same goes for each group's count. Each grant moves the ledger's last start on by one interval, and its call doesn't begin before that
// time, so the calls cannot get ahead of the rate.
//
// A report is an [Update], which a member's [Holder] creates. It has the whole count rather than a difference, and a serial number,
// and the ledger ignores one that is older than the last. Updates may therefore be lost, late or repeated, and any member may write
// them. They normally go through the kind's leader, because one writer can serve all members with each write, and meets no conflicts.
//
// # Who goes next
//
// If there is room and no call is waiting, the claim of a call's receiver succeeds at once. Otherwise the call joins the method's
// queue, and stays there until its attempt has ended. The leader runs a [Lane], which reads the queue and invites receivers to claim
// as room appears. An invitation is only a hint, so a lane that is wrong, or a second one, affects order and speed but not the limit.
//
//   - Groups take turns, and the calls of a group are invited in the order of the queue. Without groups, there is one.
//   - The lane keeps room for an invitation for half a second, and then invites the next call as well. That time shrinks while a
//     group's receivers stay silent.
//   - A receiver that comes too late for the room has missed its turn. Its call stays at the front, but the lane hardly waits for it.
//   - After two misses, the lane makes a reservation: it keeps room until the receiver answers. That is how a busy grain gets its
//     turn. Reservations leave at most a tenth of a limit unused, whether that is the method's or a group's.
//   - A call that is interrupted keeps its place in the queue. So does one whose receiver fails, but that receiver is passed over
//     until it answers a probe. After eight such setbacks in a row, the call is released, and joins the back.
//
// Read the files in this order: limit.go, ledger.go and holder.go for the limit; then action.go, lane.go, room.go, reserve.go,
// queue.go, reads.go and line.go for the order.
package dispatch
