package testkit

import (
	"slices"
	"testing/synctest"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// Advance moves the bubble's clock forward by d, then waits until every other goroutine
// is blocked. It panics outside a synctest bubble.
//
// A running cluster takes a few seconds to simulate an hour. To pass days, use [Cluster.Skip].
func Advance(d time.Duration) { synctest.Sleep(d) }

// Skip moves the clock forward by d, such as a month, without simulating the time in between. It makes the running nodes
// leave, and afterward starts new ones with the same numbers and options, so get them again with [Cluster.Node].
// The members must be able to leave, so end any pause or partition first.
//
// To the grains, that is an outage: only their stored data remains, and the overdue times of a schedule count as
// one. Call [Advance] to let the calls arrive that have become due.
func (c *Cluster) Skip(d time.Duration) {
	c.t.Helper()
	var members, clients []*Node
	for _, n := range c.Nodes() {
		if _, member := n.Self(); member {
			members = append(members, n)
		} else if n.Ready() == nil {
			clients = append(clients, n)
		}
	}
	for _, n := range slices.Concat(clients, members) {
		c.Leave(n.rig.Number)
	}
	Advance(d)
	for _, old := range slices.Concat(members, clients) {
		begin := (*cluster.Cluster).Join
		if slices.Contains(clients, old) {
			begin = (*cluster.Cluster).Connect
		}
		c.nodes[old.rig.Number] = c.node(old.rig.Number, *old.opts)
		c.begin(old.rig.Number, begin)
	}
}
