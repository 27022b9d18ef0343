// Package remote delivers messages between actors on different nodes, over gRPC streams.
//
// A [Remote] gives an [actor.System] a network address. Messages, replies, watches and
// stops then work with PIDs on other nodes as they do with local ones. [Remote.Spawn]
// starts an actor on another node. See [WithTypes] for the messages that can be sent.
//
// # Guarantees
//
// Messages from one sender to one actor arrive in order and at most once, even across
// reconnects. Unsent messages wait for the next connection, and sending never blocks.
//
// A request ends with a reply or an error. The error matches [actor.ErrNotDelivered] if
// the request was definitely not executed, and [actor.ErrUnknownOutcome] if it may have
// been, for example because the connection broke after it was sent.
//
// A message is rejected immediately if it cannot be encoded, is too large, or does not
// fit in the send queue. The receiving node returns a message that it cannot decode or
// deliver. In both cases, the request fails or the sending node publishes an
// [actor.DeadLetter], and other messages are unaffected. Each unsendable type is logged
// once. If a reply cannot be sent, the caller promptly gets [ErrReplyLost].
//
// A watcher receives [actor.Terminated] when the actor stops, or when its node leaves,
// restarts, or has been unreachable for [Config.DeadAfter]. If a node ends its watches of
// an unreachable peer, the peer's watches of that node end too, as soon as the two are
// connected. A client's actors can be reached and watched only from nodes that the client
// has connected to. Watchers on other nodes receive Terminated immediately.
//
// One-way messages can be lost. Messages to different actors are not ordered, nor are
// messages and Terminated. A request forwarded to a third node has a relay future as its
// sender instead of the original PID.
//
// # Security
//
// Anyone who can connect can send messages to any actor, so a node listens only on a loopback
// address unless it has [WithTLS] or [WithInsecure]. Input from peers is size-checked before it is
// decoded, and a peer can act only for its own actors. Clients and other non-members
// cannot stop actors, and only the kinds in [Config.Kinds] can be spawned.
// Package monitor counts rejected input. Services added with [WithService] must
// authorize their own callers.
//
// # Goroutines
//
// A Remote runs one goroutine for the listener, one for heartbeats, one per destination
// node, and a reader and a writer per stream, in addition to gRPC's own. [Remote.Stop]
// stops all of them.
package remote

// Source layout
//
// Start with deliver.go and receive.go, followed by watch.go and remote.go. Connections
// are managed by remote/internal/link, and internal/wire encodes messages in the frames defined
// by remote.proto.
