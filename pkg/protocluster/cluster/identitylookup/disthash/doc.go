// Package disthash places each identity on one of the members that host its kind, chosen
// by rendezvous hashing.
//
// Members with the same view agree on the owner of every identity. Identities are spread
// evenly, to within 5% of the mean. A view change moves only the identities that a
// departing member owned or that a joining member takes over.
//
// # Consistency
//
// Placement is eventually consistent. Members learn of a new view at different times, so
// an identity can briefly be active on both its old and its new owner. During a network
// partition, this lasts as long as the provider reports two separate groups.
//
// Each member ends the activations that its current view assigns elsewhere, and counts
// them in [cluster.Stats.Displaced]. If the new owner can reach the old one, it waits for
// the old activation to stop before starting the new one. Use package partition if an
// identity must never be active twice.
//
// # Errors
//
// A lookup fails with a [*cluster.NoHostError] if no member that is up hosts the kind,
// and with a [*cluster.MovedError] if it reaches a member that does not own the identity.
//
// The package starts no goroutines.
package disthash
