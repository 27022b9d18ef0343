// Package membership runs the sealed-view protocol on a node. [sealedview.Node] is a
// state machine without I/O. A [Membership] connects it to a clock, the view store and
// the other members, and reports the results to the node's [Host]. See docs/protocol.md
// for why the protocol prevents duplicate activations.
//
// # Guarantees
//
// Membership.Serves returns true only if the node holds a lease at the time of the
// call. It reads the clock and never blocks. [Membership.TryAcquire] registers an activation
// under the lock that is also held to install views, so the host sees the activation when
// it is notified of the next view. Lease traffic never waits for the host, the store or a
// slow peer. Host methods are called one at a time and in order, so a slow call delays
// the following ones. A node that is removed from the view rejoins automatically under a
// new ID.
//
// Go's monotonic clock stops while the machine is suspended. On Linux and macOS, a
// Membership checks for suspension on every step, and at least every fifth of
// Params.Renew. On Linux with Config.Alarm, it notices immediately, or within
// Params.Renew if the suspension was shorter than that. TryAcquire always checks first. Serves
// checks once per millisecond, so it can return true for up to a millisecond after the
// machine resumes, even though the lease has expired.
//
// Message delivery is not guaranteed. Package sealedview retransmits whatever it needs.
//
// # Lease traffic
//
// To send to a peer, a node opens a gRPC stream to the peer's [Service] on a dedicated
// connection. The peer uses the same stream for its own messages while the stream is
// healthy, meaning that a frame has arrived within 2.5 times Params.Renew and writes are
// not blocked. Otherwise the peer dials its own connection. A Ping always uses the
// sender's own connection, because it tests whether dialing works. If both nodes have
// dialed, both use the connection from the lower address, and the other one closes after
// 30 seconds of idleness. In the steady state, each communicating pair has one
// connection, and a renewal takes two frames: a Renew and a Grant.
//
// Each frame names its recipient, because a restart can put a different member at the
// same address. The first frame in each direction is a Hello that identifies the sender.
// A caller's Hello is checked with Config.Verify, and a callee's Hello must name the
// address that was dialed.
//
// Frames from the callee acknowledge the number of frames received, and an empty frame is
// sent if there is nothing to piggyback on. If no acknowledgment arrives within 2.5 times
// Params.Renew, the caller reconnects, unless its own process is starved of CPU. A Grant
// needs no separate acknowledgment, because the next Renew carries one. Neither does a
// Renew that asks for no Grant. The caller waits equally long for a new connection before
// it dials again, but one attempt continues meanwhile; see package dialing.
//
// Each peer's send queue is bounded in length and age, and drains over whichever
// connection is available. A node dials and sends only to addresses that it has seen in
// the view store. A protocol violation in either direction closes the stream and is
// counted in Stats.Rejected, and a caller receives the reason as a gRPC status.
//
// # Goroutines
//
// Run starts four long-lived goroutines, which drive the timers, call the host, watch the
// store and publish the join request. Config.Alarm adds a fifth. Every store read, store
// write and process check runs in its own goroutine. Each recently dialed peer has one
// goroutine, plus a reader while it is connected. Each incoming stream has a reader, plus
// a writer while it sends anything other than a reply. Run waits for all of them before
// it returns.
//
// # Errors
//
// New reports every invalid setting in a Config. Run fails if it is called twice or if
// the Service is in use. An unavailable store or an unreachable node is not an error.
// Such outages are logged when they begin and end, and are counted in Stats.
//
// # Reading the code
//
// membership.go has the API that the cluster calls, and host.go and store.go have the
// interfaces that it provides. lease.go has the lock-free lease check. step.go is the core:
// it feeds an event to the state machine and publishes the lease expiry. effects.go then
// performs the effects. run.go handles startup, timers, rejoining and shutdown. The
// remaining files fall into three groups:
//
//   - Host: notifier.go and hostlease.go notify the host, logginghost.go logs for operators,
//     rejoins.go implements the rejoin backoff, and ids.go generates IDs.
//   - Store: storage.go accesses the store, announcer.go publishes the join request,
//     process.go, lock.go and filelock.go detect exited processes, parent.go accepts exit
//     reports from parent processes, and evidence.go takes evidence from the store.
//   - Lease traffic: peers.go routes messages, peer.go and progress.go manage outgoing
//     connections, service.go and reversestream.go manage incoming ones, inbound.go handles
//     received frames, and frame.go encodes and decodes them. The service is called Seat
//     in seat.proto, and that name is part of the wire protocol.
//
// To read the tests, start with helper_test.go.
package membership
