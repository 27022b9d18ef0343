// Package faultnet implements a [remote.Network] that simulates network partitions
// without requiring privileges.
//
// While a direction is cut, no data and no EOF pass in that direction, on existing or new
// connections. Dials block if either direction is cut, because a handshake needs both.
// After [Network.Heal], held data is delivered in order, as if TCP had retransmitted it.
// To the node, a cut looks like silent packet loss.
//
// Faults are injected on the dialing side, which identifies the peer by its address. To
// partition two nodes that dial each other, cut the link on both nodes. There are two
// limitations: the accepting side may notice that the dialer has closed a connection
// during a cut, and data that the dialer has already handed to the kernel is still
// delivered.
//
// The package starts no goroutines.
package faultnet
