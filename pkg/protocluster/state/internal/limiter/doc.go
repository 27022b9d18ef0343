// Package limiter keeps the posted calls of each method within its limit, in the whole cluster, and makes them wait during a pause.
// Package outbox runs the calls, and asks a [Limiter] whether each may begin. That package's tests cover both.
//
// The rules are in two packages without I/O: semaphore says why the limit holds, and planning says which call goes next.
// This package has the goroutines, messages and store calls that carry them out.
//
// # Terms
//
//   - A permit is the right to run one call of a limited method. The stored JSON and the user's manual call it a "place".
//   - A claim asks for a permit, and a grant answers it.
//   - A method's semaphore is the stored record of how many permits each member holds.
//   - A method's queue is the stored list of the calls that wait for a permit, or for the end of a pause.
//   - The leader is the first member that hosts the kind.
//   - An offer asks the receiver of a queued call to claim a permit and run the call. It is only a hint, so that claim may be refused.
//   - A pause is an operator's order not to start the posted calls, scheduled calls and reminders of a kind or method.
//
// # The life of a limited call
//
//  1. The receiver calls [Permits.Claim] (permit.go).
//  2. Its member sends all of its pending claims to the leader in one update (claims.go and update.go).
//  3. The leader decides them in one write of the semaphore (semaphorewriter.go). If the leader is slow, the member writes it instead.
//  4. With a grant, the call runs. The receiver then calls [Permit.End], and the member reports its new count (permits.go).
//  5. Without one, the receiver adds the call to the queue. Once there is room, the leader makes it an offer (queuerunner.go), and
//     the call continues at step 1.
//
// host.go starts all of this on a member. checkpoint.go stores what the leader must know after a restart, pause.go reads the pauses,
// and stats.go reports to operators.
package limiter
