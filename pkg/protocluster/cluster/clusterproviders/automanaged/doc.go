// Package automanaged is a cluster provider that needs no external service. Nodes monitor
// each other using the gossip protocol of hashicorp/memberlist (SWIM with the Lifeguard
// extensions).
//
// [New] takes a list of seed addresses, which can be the same on every node. A node
// listens on the first seed that is free on its own host, using both TCP and UDP, or on
// any free port if there is none. [NewWith] exposes all the options, and [NewWithLease]
// is for running several nodes in one process.
//
// # Behavior
//
// A node's first view contains every member that its seed knew about. Joins, departures
// and status changes reach all nodes within a few gossip intervals, about 100 ms by
// default. Changes within 20 ms of each other are reported together.
//
// Healthy nodes drop a killed process within 2.5 seconds, and typically after 1.2. A node
// that is short of CPU probes up to four times more slowly, to avoid false accusations. A
// process that restarts at the same address replaces its predecessor immediately.
//
// Nodes keep contacting seeds that are not members, so parts of a cluster that started
// separately or were partitioned merge within seconds once they can reach each other.
// Nodes also retry failed members for an hour, at decreasing frequency, so a partitioned
// member can return even if no seed remains.
//
// Nodes of other clusters and invalid announcements are ignored and logged once. A client
// takes part in gossip but is left out of the view. It listens on its own port, which the
// members must be able to reach.
//
// # Limitations
//
//   - Views are eventually consistent, so two nodes may briefly disagree.
//   - A process that is paused or unreachable for a second is dropped, and later returns
//     with the same ID.
//   - Each side of a network partition continues as a separate cluster.
//   - If every seed is gone, the members stay together, but new nodes cannot find them.
//   - TLS does not cover gossip. An endpoint listens only on a loopback address unless it has
//     [Config.SecretKey], or its node has [remote.WithInsecure].
//   - All endpoints must use the same IP version.
//   - Either all nodes or none must use a custom [remote.Network]. Nodes with one send
//     their gossip over its connections, and the others send it over UDP.
//   - If two members announce the same address, only the one that started last is
//     visible.
//   - The names of a node's kinds can total at most 64 KiB.
//
// # Goroutines
//
// [Provider.Run] starts memberlist's goroutines, one for each open connection, and one
// each to accept connections, read UDP packets, contact absent seeds, retry failed
// members, and send long lists of kinds. It waits for all of them before returning.
//
// On a healthy network, Run returns within 1.5 seconds of cancellation. It spends 250 ms
// announcing its departure, then waits at most four probe intervals for a probe that
// memberlist cannot interrupt.
//
// # Errors
//
// [Provider.Check] and [Provider.Run] return a [*JoinError] if no seed admits the node,
// and a [*BindError] if the endpoint cannot listen on its configured address. Other
// errors name the [Config] field to change.
package automanaged
