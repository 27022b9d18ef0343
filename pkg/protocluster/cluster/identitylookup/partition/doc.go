// Package partition places identities like package disthash, and also guarantees that
// each has at most one activation at a time, even during crashes, pauses, network
// partitions and restarts. Kinds are strict unless they are marked [cluster.Eventual].
//
// A member activates an identity only while it holds a lease, only if its view assigns
// the identity to it, and only after all previous owners have released the identity.
// While a member's lease is expired, messages wait and no replies are sent. A member that
// has been removed from the cluster drops its activations and rejoins under a new ID.
//
// The lookup requires a provider that is a [cluster.ViewStore], such as consul, etcd or
// test. Join fails with any other provider.
//
// # Cost
//
// Each request checks the lease locally. Each member renews its lease four times a
// second, with a round trip to between one and three other members. After a crash, the
// member's identities are unavailable until its lease has expired, which takes about a
// second. Eventual kinds need no lease and have none of these costs.
//
// # Errors
//
// In addition to the errors of package disthash, a lookup fails with a
// [*cluster.FencedError] while the owner has no lease. The call is then retried.
//
// The package starts no goroutines.
package partition
