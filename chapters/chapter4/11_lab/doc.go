// Package assembled combines the learner's solutions to parts 1 and 3 into a
// [cluster.IdentityLookup].
//
// The library supplies the views, hosts the actors and retries requests. The exercises
// decide where and when an actor may run. Members with the same view agree on the owner
// of every identity. The owner starts one activation, however many callers request it.
// When a member fails, its identities are reactivated elsewhere after its lease expires.
// A member that can't reach a majority of the voters loses its lease and stops its
// activations. A departing member rejects new activations and hands off the existing
// ones.
//
// In this package, the host is the [cluster.Host] through which the library serves one node's
// lookup. The lease is the one that the members grant each other with the Minority exercise.
// The library's membership protocol has leases of its own, which decide when it removes a member.
//
// The package lacks the guarantees that require a view store. Two members may install a view
// at different times, and a handler that is running when the lease expires runs to
// completion. Package identitylookup/partition gives stronger guarantees. The cluster
// does not recover by itself if a majority fails at once, which in a two-member cluster
// takes only one failure.
//
// Each node runs goroutines for lease renewal, for each lease request, for eviction and
// for draining. Close stops them all and waits for them. Errors are those of
// [cluster.Locator], except that Bind also fails while a required exercise is a stub.
//
// Start reading at assembled.go, then locator.go, lease.go, kind.go and unfinished.go.
package assembled
