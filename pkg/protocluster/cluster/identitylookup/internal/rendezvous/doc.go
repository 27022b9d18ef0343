// Package rendezvous computes which member of a view owns an identity, using rendezvous hashing. The disthash and
// partition lookups share it.
//
// Every process computes the same owner from the same member names, regardless of their
// order and in every release. When a member joins, keys move only to it. When a member
// leaves, only its keys move. Given many keys, each member's share is within 5% of the
// mean, or of its weighted share. There is no such guarantee for a few keys, or against
// an adversary who chooses keys to overload one member, because the hash is not keyed.
//
// The package starts no goroutines, never blocks and returns no errors. A [Table] is
// immutable and safe for concurrent use, and lookups do not allocate.
//
// Read placement.go, and then weighted.go, whose arithmetic is in neglog.go. The package example shows which keys
// move when a member leaves.
package rendezvous
