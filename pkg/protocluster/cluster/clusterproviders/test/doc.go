// Package test is an in-memory [cluster.Provider] for nodes in one process. Use it for
// tests and experiments.
//
// When a member joins, changes its status or leaves, all other nodes see the change
// immediately and in the same order. A member that stops refreshing its entry, because it
// crashed, was paused or was disconnected by [InMemAgent.Cut], is dropped when its TTL
// expires. As in a real cluster, a crash therefore takes longer to notice than a graceful
// leave. A dropped member is not fenced: it returns with the same ID when it reconnects.
//
// That describes nodes with eventual kinds. A node with strict kinds uses the agent's
// view store instead, and rejoins with a new ID if it is removed. See [InMemAgent.Store]
// and package [memstore] for the faults that you can inject there.
//
// The package starts no goroutines. It corresponds to TestProvider and InMemAgent in
// Proto.Actor for .NET.
package test
