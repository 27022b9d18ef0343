// Package directory finds the activation of an identity. It tries, in order, its cache of
// PIDs, a direct request to the owner, an activation on this node, and a lookup that
// concurrent callers share. It also answers the direct requests and lookups of other nodes.
// Each call makes one attempt, and package cluster decides whether to retry.
//
// Shared lookups run in [Config.Tasks]. The package starts no other goroutines.
//
// Read the files in this order:
//
//   - directory.go: the order of the routes, and both sides of a lookup.
//   - cache.go, singleflight.go: the cache and the sharing of lookups.
//   - direct.go, bounce.go: both sides of a direct request, and what the lookup after a bounce knows of it.
//   - keys.go: idempotency keys, and which members honor them.
package directory
