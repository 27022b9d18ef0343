// Package search explores the state space of a transition system. It is independent of
// any protocol.
//
// [Exhaust] runs a parallel breadth-first search that visits each reachable state once
// and reports any violation. It identifies states by a 64-bit hash (hash compaction;
// Wolper & Leroy, CAV 1993), so a collision can hide a state. Over n states, the
// probability is at most n²/2⁶⁵, which [Collision] computes. A different seed gives a
// different hash. [Shortest] is a deterministic, single-threaded search that also returns
// a shortest path to the first violation. [Walk] takes random walks.
//
// Exhaust starts workers for each depth and waits for them, so no goroutine outlives a
// call. Every call blocks until the search finishes, the context is done or the memory
// limit is reached. [Result] reports whether the search was complete. Read system.go,
// then exhaust.go.
package search
