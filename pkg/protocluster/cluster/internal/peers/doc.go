// Package peers maintains a node's relations with the other members. It turns the
// provider's reports into views, manages connections as members come and go, and finds
// out when this member should step aside.
//
// The node runs the methods that take a context in its own tasks. Any further goroutines
// are started through [Config.Tasks], or end before the method returns.
//
// Read the files in this order:
//
//   - views.go: from reports to views.
//   - endpoint.go: the requests of other nodes, which package peermsg creates.
//   - selfcheck.go: members that others cannot dial.
//   - storehealth.go and store.go: a member that cannot reach a state store.
//   - sharing.go and otherclusters.go: a member with the wrong store, or with that of another cluster.
//   - clock.go and vote.go: a member whose clock is wrong.
//   - loads.go: gossip about each member's load, and the connections of a client.
//   - schema.go: warnings about incompatible versions of a service.
package peers
