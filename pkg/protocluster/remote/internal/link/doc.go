// Package link carries message batches and control signals between nodes over gRPC. It is
// the transport beneath package remote, which interprets the messages by implementing
// [Node].
//
// An [Endpoint] manages all of a node's connections. It has a [Link] for each destination
// address. A Link is a state machine that outlives connections: it dials with backoff,
// queues messages in ordered lanes, and remembers which remote actors are watched.
//
// A session is one connection, made up of a control stream and data lanes. It tracks the
// requests written to it, whose outcome becomes unknown if it ends. Two listening nodes
// have two sessions, one opened by each, and a reply returns over the session that
// carried its request. A client cannot be dialed, so its one session serves both
// directions. The same applies to a listening node that turns out to be undialable, for
// as long as its session lasts.
//
// A node that gives up on a peer ends its watches of that peer, and then the peer's watches must end too; see drops.go.
//
// An Endpoint probes a suspect address by dialing it, even if a connection exists,
// because other nodes will need new connections. It logs a failure and reports it to the
// unreachable node (see [Endpoint.Unreachable]) and to the other nodes, which then probe
// too. A probe that a report has started tells fewer nodes of a timeout, so probing ends on a slow network.
//
// Frames are size-checked before they are decoded, and a peer can act only for its own
// actors. A protocol violation is counted and ends one stream with a descriptive status.
// Package remote documents the errors.
//
// Open starts a heartbeat goroutine and Serve a listener goroutine. Each link and each
// probe has one goroutine, and each stream has one or two. Close waits for all of them.
//
// Start reading at endpoint.go, table.go and link.go. Sessions are established in dial.go
// and accept.go, and run in session.go. Outbound data passes through lane.go, streams.go, lanewriter.go,
// signalqueue.go and codec.go, and signals.go handles the control stream. For reachability,
// dialer.go reports failed connections, prober.go probes their addresses, report.go
// decides when another node's failure counts, reach.go exposes the results, and inbound.go
// reroutes the traffic for undialable nodes.
package link
