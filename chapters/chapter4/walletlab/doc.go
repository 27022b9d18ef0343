// Package walletlab runs the learner's placement, lease, wallet and member on Consul. Consul's
// sessions are the registry, and its key-value store holds the wallet.
//
// The package keeps the promises that Lease, Wallet and Balance rely on, and adds no protection of its
// own. In particular, it has no fencing token, which would hide a missing version check.
//
// [Node.Run] starts two goroutines, and waits for them before it returns.
//
// Start reading at registry.go, then package consulstore, node.go and parts.go.
package walletlab
