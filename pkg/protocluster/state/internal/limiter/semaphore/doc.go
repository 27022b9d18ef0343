// Package semaphore keeps the calls of a method within its limit, in the whole cluster. It has no I/O, clocks or goroutines; package
// limiter stores the semaphore, carries its updates, and defines the terms. The limit doesn't depend on package planning, which decides
// which call goes next.
//
// # Why the limit holds
//
// A call needs a permit to run. The method's [State] says how many permits ("places" in its JSON) each member holds. It is a single
// stored record, and every change is a compare-and-swap, so the changes happen one after another. Three rules do the rest:
//
//  1. The semaphore grants a [Claim] only if all members together hold fewer permits than the limit.
//  2. A member runs a call only after it has learned that a semaphore with the grant was stored. If it can't tell, it doesn't run
//     the call.
//  3. A member's count falls in only two ways. Either the member reports a lower one, which still includes every attempt that has
//     not ended and every claim that it may yet use. An interrupted attempt ends once its canceled work has returned, or
//     after ten seconds. Or a view (the agreed list of members) that is newer than the member's last report lacks the member. It has
//     then exited, or its lease has expired, which has canceled its attempts. A view counts as newer if its epoch is higher, or if
//     the writer holds a lease in it half a minute after it has read the report.
//
// So a member's count is never below what it is running, and rule 1 keeps the sum within the limit. Silence frees nothing. The
// same goes for each group's count. Each grant moves the semaphore's last start on by one interval, and its call doesn't begin before that
// time, so the calls cannot get ahead of the rate.
//
// A report is an [Update], which a member's [MemberCount] creates. It has the whole count rather than a difference, and a serial number,
// and the semaphore ignores one that is older than the last. Updates may therefore be lost, late or repeated, and any member may write
// them. They normally go through the kind's leader, because one writer can serve all members with each write, and meets no conflicts.
//
// # Files
//
//   - limit.go has the limit of a method and of its groups.
//   - state.go has the stored record, and decides the claims.
//   - membercount.go has a member's own count of its permits.
//   - unknownmembers.go frees the permits of members whose epochs come from a lost view.
package semaphore
