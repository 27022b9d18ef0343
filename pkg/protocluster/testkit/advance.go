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
func Advance(d time.Duration) {
	time.Sleep(d) //nolint:forbidigo // the only sleep allowed in the library
	synctest.Wait()
}

// Skip moves the clock forward by d, such as a month, without simulating the time in between. It makes the running nodes
// leave, and afterward starts new ones with the same numbers and options, so get them again with [Cluster.Node].
//
// To the grains, that is an outage: only their stored data remains, and the overdue times of a schedule count as
// one. Call [Advance] to let the calls arrive that have become due.
func (c *Cluster) Skip(d time.Duration) {
	c.t.Helper()
	running := slices.DeleteFunc(c.Nodes(), func(n *Node) bool { _, member := n.Self(); return !member && n.begin == nil })
	for _, n := range slices.Backward(running) {
		c.Leave(n.rig.Number)
	}
	Advance(d)
	for _, old := range running {
		begin := old.begin
		if begin == nil {
			begin = (*cluster.Cluster).Join
		}
		c.nodes[old.rig.Number] = c.node(old.rig.Number, old.opts)
		c.begin(old.rig.Number, begin)
	}
}
