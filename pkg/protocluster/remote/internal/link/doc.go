// Package link carries messages between nodes over gRPC. It is the transport beneath package
// remote, which interprets the messages by implementing [Node].
//
// # Terms
//
//   - An [Endpoint] manages all of one node's connections. A peer is another node.
//   - A system ID identifies one run of a node. It changes at every start, whereas the address may stay the same.
//   - A client is a node that does not listen, and so can't be dialed.
//   - A session is one connection to a peer. It consists of several gRPC streams: a control stream, and one for each lane.
//   - A [Link] queues the messages for one address. It outlives its sessions, and dials again when one ends.
//   - A lane is one of a link's queues. All messages for an actor use the same lane, which keeps them in order.
//   - A signal is a small message on the control stream. A bounce is the signal that a message was not delivered.
//   - A watch is an actor's request to be told when another actor stops.
//   - A probe is a trial connection, which tests whether an address can be dialed.
//
// # Directions
//
// Two listening nodes have two sessions, one opened by each. A node sends its messages over the session that it has
// opened, and its replies over the one that the peer has opened, which carried the request. A client's one session serves
// both directions. So does that of a listening node that turns out to be undialable, for as long as the session lasts.
//
// # Failures
//
// When a session ends, the outcome of the requests that were written to it becomes unknown. Messages that are still queued
// wait for the next session. After Config.DeadAfter without one, the link gives up, rejects them, and ends its watches.
// The peer's watches must then end too; see drops.go.
//
// An Endpoint probes an address that it suspects, even if a connection exists, because other nodes will need new
// connections. It logs a failure and reports it to the unreachable node (see [Endpoint.Unreachable]) and to the other
// nodes, which then probe too.
//
// Frames are size-checked before they are decoded, and a peer can act only for its own
// actors. A protocol violation is counted and ends one stream with a descriptive status.
// Package remote documents the errors.
//
// # Goroutines
//
// Open starts a heartbeat goroutine and Serve a listener goroutine. Each link and each
// probe has one goroutine, and each stream has one or two. Close waits for all of them.
//
// # Reading order
//
// Start at endpoint.go, table.go and link.go. Sessions are established in dial.go and accept.go, run in session.go, and
// are monitored by heartbeat.go. Outgoing messages pass through lane.go, lanewriter.go and codec.go. The control stream
// is in signals.go and signalqueue.go, and watches are in watch.go. For reachability,
// dialer.go reports failed connections, prober.go probes their addresses, report.go
// collects the results of other nodes, reach.go exposes them, and inbound.go
// reroutes the traffic for undialable nodes.
package link
