// Package ownership decides whether this member may activate an identity, and hands
// identities over when the membership changes. There is one protocol for strict kinds and
// one for eventual kinds, and [Owners] selects between them.
//
// The package's goroutines all belong to [Config.Tasks]. They ask previous owners to
// release identities, send barriers and deferred lists, and reconcile with returning members.
// The exceptions are a client's requests for a view (clientview.go), which [LeasedMembership.Keep] waits for.
//
// Read the files in this order:
//
//   - owners.go, config.go: the entry point, the interface of the two protocols, and what they need from the node.
//   - strict.go, handoff.go, releaserequest.go: strict kinds, on the new owner. docs/protocol.md explains why they are safe.
//   - eventual.go, previous.go: eventual kinds.
//   - partitionhealer.go, tracker.go: members that return after a pause or a partition.
//   - leased.go, incarnation.go, host.go: sealed views and leases, as package membership provides them.
//   - release.go, deferredlist.go: strict kinds, on the previous owner.
package ownership
