// Package planning decides which call of a limited method goes next. It has no I/O, clocks or goroutines; package limiter
// carries out its decisions, and defines the terms. Package callstatus decides when a call joins the queue, and what becomes of it
// afterward. Package semaphore enforces the limit: a call needs a permit to run, which its receiver claims there.
//
// # Who goes next
//
// If there is room and no call is waiting, the claim of a call's receiver succeeds at once. Otherwise the call joins the method's
// queue, and stays there until its attempt has ended. The leader runs a [Planner], which reads the queue and makes offers as room
// appears. An offer is only a hint, so a planner that is wrong, or a second one, affects order and speed but not the limit.
//
//   - Groups take turns, and the calls of a group get their offers in the order of the queue. Without groups, there is one.
//   - An offer expires after half a second, and the next call then gets one as well. That time shrinks while a group's receivers
//     stay silent, unless 50 of them are still being activated.
//   - A receiver that comes too late for its permit is refused. Its call stays at the front, but the planner hardly waits for it.
//   - After two late answers, the planner makes a reservation: it keeps a permit until the receiver answers. That is how a busy grain
//     gets to run. Reservations leave at most a tenth of a limit unused, whether that is the method's or a group's.
//   - A call that is interrupted keeps its position in the queue. So does one whose receiver fails, but that receiver is passed over
//     until it answers a probe. After eight such failures in a row, the call is released, and joins the back.
//
// # Files
//
//   - action.go has the actions that a planner asks for, and their results. Read it first.
//   - planner.go chooses the next action, and events.go takes the news that it depends on.
//   - offers.go makes each offer, and answers.go follows it until it is answered.
//   - receivers.go knows which receivers can take an offer, and running.go which calls need none.
//   - capacity.go estimates how many claims could succeed, and decides when an offer expires.
//   - reserve.go limits the cost of reservations.
//   - queue.go has the calls that the planner has read, and the order in which their groups take turns.
//   - callorder.go orders the calls of one group, and passes over the receivers that are unavailable.
//   - reads.go decides which part of the stored queue to read, and when.
package planning
