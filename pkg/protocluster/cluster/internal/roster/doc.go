// Package roster holds what one node knows about the membership: its own entry, the
// provider's latest report and the installed view. The other parts of a node read it
// instead of reaching for each other. It starts no goroutines.
//
// [Member] and [View] mirror the public types of package cluster, which this package
// cannot import. Everything is in roster.go.
package roster
