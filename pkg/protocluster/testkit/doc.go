// Package testkit provides tools for testing actors and clusters: probes, an in-memory
// network with fault injection, and clusters that run in virtual time. [RunGrain] tests one
// grain, [Run] starts a cluster, and [Explore] searches for the faults that break a service.
//
// # Virtual time
//
// Tests run in a [testing/synctest] bubble. The bubble's clock advances only when every
// goroutine is blocked, so a ten-minute partition takes milliseconds, and a leaked
// goroutine fails the test. Create everything inside the bubble, and use [Advance] to let
// time pass. A goroutine that waits for a [sync.Mutex] or a real socket stops the clock,
// so don't hold a lock across a call that may block.
//
// # Probes
//
// A [Probe] is an actor that queues the messages it receives until the test reads them
// with [Expect], [FishFor] or [Probe.ExpectNothing]. It can also send requests and
// replies. [WithMailboxProbe], [WithReceiveProbe] and [WithSendProbe] let a probe observe
// another actor.
//
// # Messages
//
// In production, actors on the same node share a message, while actors on different nodes
// get a copy. A [Cluster] copies every request and reply, so that a single-member test
// catches serialization problems. [WithSharedMessages] turns this off.
//
// # Exploring faults
//
// [Explore] runs a [Scenario] many times, injecting faults where virtual actors exchange
// messages, use the store or call an [External] system.
//
// # Conformance suites
//
// [TestProvider], [TestViewStore] and [TestLookup] check implementations of the cluster's interfaces.
//
// # The network
//
// A [Network] connects named hosts. [Network.Host] returns a remote.Network for one node,
// so the real gRPC stack runs on top of it. A connection's bytes arrive intact, in order,
// and with exactly the delay that its [Link] specifies. A fault takes effect before its
// method returns. The same seed produces the same delays, but goroutines that become
// runnable at the same instant may run in any order.
//
// A peer observes each fault as follows:
//
//	Cut, Partition, Split, Isolate   silence until Heal, then the delayed data
//	Pause                            silence until Resume, although dials succeed
//	Reset                            ECONNRESET at both ends, immediately
//	Kill                             ECONNRESET after the link's latency
//	Crash                            silence; after Restart, ECONNRESET on write
//	no listener                      ECONNREFUSED after a round trip
//
// Real TCP recovers from a partition more slowly, because it waits for its next
// retransmission. Set [Link.Backoff] to test with that delay.
//
// The network starts no goroutines. A test needs to close only the listeners and
// connections that it opened.
package testkit

// Explore is implemented in internal/explore, and the conformance suites in internal/conformance.
