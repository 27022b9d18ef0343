// Package sealedview implements the membership and lease protocol. It decides which nodes
// are members, which members may serve, and when one member may take over from another,
// so that at most one process can dispatch messages to an identity at any time.
//
// A [Node] is one member's state machine. It has no I/O, clocks or goroutines. Its driver
// passes each event to [Node.Step] with a monotonic clock reading, and performs the
// returned effects. The driver calls [Node.Serves] before each message and
// [Node.PendingReleases] before each activation. [Node.MayActivate] is true when no release is pending.
//
// # Terms
//
//   - A view is the list of members, oldest first. It is one record in a store, such as Consul, and each change
//     writes a new view with a higher epoch. A node installs a view when it starts to act on it.
//   - The monitors are the five oldest members. They detect failures, and write the new views.
//   - The voters are an odd number of the oldest monitors. In a cluster of two, the store is the third voter.
//   - A grant is a voter's promise not to help remove a member for Params.Lease.
//   - A member has a lease while it has grants from a majority of the voters, and may serve only then.
//   - A voter excludes a member by giving it no more grants. That lasts until the next view.
//   - A view is sealed once a majority of the previous view's voters has moved on, so that no more leases can be
//     granted in the previous view.
//   - A barrier is a member's statement that it has installed a view, and has released the identities that it
//     assigns to others.
//   - A joiner is a node that has asked to become a member.
//   - The host is the program that runs the Node and its activations.
//
// Every time is a time.Duration, which is a reading of the node's own monotonic clock. The constant never lies
// before all readings, and maxTime after them.
//
// # Guarantees
//
//   - While Serves is true on a node, no other node may activate an identity that it
//     holds. Serves becomes false in time even if the node receives no further events.
//     A new view does not interrupt it.
//   - For a given identity, MayActivate is true on at most one node, and only after every
//     possible previous holder has released the identity or permanently lost its lease.
//   - A node installs only views that were written to the store, in increasing epoch
//     order.
//   - If a majority of the voters survives and the store is available, the cluster serves
//     every identity again within seconds. After losing a majority, it recovers a few
//     seconds after Params.Store has elapsed, or promptly if the host can prove that the
//     lost processes have exited.
//
// These guarantees hold when messages are lost, delayed, duplicated or reordered, and
// when processes crash, pause or are suspended (which the driver must report with
// [ClockStopped]). Clocks may have any offset, but their rates must be within Params.Drift. A
// restarted process must use a new member ID.
//
// The store must be linearizable. It may lose writes, as when a backup is restored,
// provided that all members can reach it. The guarantees do not hold if the store is a
// voter, alone or as one of three, and loses writes from the last three lease durations.
// They also do not hold if the record is deleted and a new cluster is created while no
// member can reach the store.
//
// Nothing in the package blocks. Only [Parse], [View.Encode] and the Check methods return
// errors. Conditions that an operator should see are reported as [Warn] effects, and bugs
// in this package or its host as [Violated] effects.
//
// docs/protocol.md defines further terms, maps each rule to the code that enforces it,
// derives the timing and describes the verification.
//
// # Reading order
//
// Start with the types in view.go, event.go and message.go. The core rules are in lease.go and failover.go, and
// the other side of them in voter.go and removal.go.
//
// A Node consists of parts that share only the environment in env.go. Each part depends
// only on earlier ones:
//
//   - store.go reads and writes the record, and detects lost writes.
//   - peer.go and exits.go track which members are responsive and which have exited.
//   - barrier.go sends and relays barriers.
//   - leaseholder.go maintains the node's own lease, and seals the view.
//   - renew.go and steady.go exchange renewals and grants.
//   - join.go tracks join requests.
//   - detector.go detects failures and collects exclusions.
//   - proposer.go and leave.go write ordinary view changes.
//   - override.go recovers from the loss of a majority.
//   - restore.go recovers from lost writes.
//
// node.go combines the parts and installs views. It routes messages to them in receive.go,
// and the store's responses in reconcile.go. safetyrule.go lists the rules that tests can
// disable.
//
// Package model is a finite model of the protocol, which the explore command checks
// exhaustively. Package sim runs this package's state machines against simulated
// networks, clocks and stores.
package sealedview
