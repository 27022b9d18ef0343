// Package checker observes a cluster's activations from the outside and detects
// violations of the single-activation guarantee.
//
// A [Server] has its own listener, which the faults injected into the cluster's network
// do not affect. Activations use a [Reporter] to report which messages they handle and
// when, and clients report the replies they accept. A [Recorder] checks these reports
// against the invariants documented in package integration. [Storage] provides a register
// for each identity and rejects writes with stale fencing tokens.
//
// A report is delivered even if its process is killed immediately afterward. Timestamps
// come from a clock that all processes on the machine share; see [Now].
//
// A Server runs one goroutine to accept connections and one per connection, until it is
// closed. A Reporter starts no goroutines.
//
// Start with report.go for the data types, recorder.go and rules.go for the invariants,
// and storage.go for the registers. reporter.go and server.go implement the transport.
package checker
