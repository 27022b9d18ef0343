// Package window holds the rules by which one-way messages pass from a sending node to the hosts of their grains. It has no I/O,
// clocks or goroutines, and is not safe for concurrent use. Package oneway connects it to a node.
//
// A [Sender] keeps a queue for each grain, and sends numbered batches to each host without waiting for one to be confirmed. The
// host's [Session] answers each batch with an [Ack]. Batches and acks may be lost, late or repeated.
//
// The host does one of three things with a message:
//
//   - It takes the message, and the sender forgets it.
//   - It refuses the message for now, because the grain is full or elsewhere. The sender keeps that message and the grain's later ones.
//   - It rejects the message for good, as when it can't decode it. The sender reports the message and forgets it.
//
// After a refusal or the end of a session, a queue is unrouted: it has no host until package oneway gives it one, which may be the same.
// An overdraft is a message that a grain takes although it is full, so that full grains don't wait for each other forever.
//
// # Why a message is taken once, and in order
//
//  1. A session takes batches only in the order of their numbers. It answers a repeat with the first ack.
//  2. Once it has refused a message, it refuses that grain in every batch that was made before the sender had seen the refusal.
//     Each batch shows that by its oldest unacknowledged number.
//  3. A queue changes its host only while none of its messages is in a batch.
//  4. When the sender abandons a session, it gives up the messages that the host may have taken. It keeps the others.
//  5. A host that leaves stops taking messages, and only then records its acks. A sender that ends the session with these
//     final acks keeps exactly the messages that the host has not taken.
//
// A session belongs to one process, and a host that doesn't recognize one takes nothing from it. The host may therefore forget
// a session at any time. At worst, the sender can't learn what became of its latest batches.
//
// # Memory
//
// A message beyond the sender's [Limits] waits outside it, as a [Waiter]. A session remembers at most [MaxBatches] acks, and
// nothing about a grain that it hasn't refused in one of them.
//
// # Files
//
//   - sender.go has the queues.
//   - room.go has their limits, and the senders that wait for room.
//   - deadlock.go says which of several full grains that wait for each other goes on, and deadlock_test.go enumerates that.
//   - hoststate.go makes the batches for one host, and applies their acks.
//   - session.go is the host's side.
//   - explore_test.go and world_test.go enumerate short histories with losses, resets, moves, leaves and restarts.
//   - room_test.go enumerates the orders in which senders wait, give up, reserve and get room.
package window
