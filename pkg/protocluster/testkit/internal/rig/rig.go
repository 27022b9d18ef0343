// Package rig is the part of testkit's cluster that packages explore and conformance use. They can't import
// testkit, because it imports them.
package rig

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

const (
	// Library is the prefix of the library's import paths.
	Library = "github.com/protocluster/workshop/pkg/protocluster/"
	// SettleTime is how long, in virtual time, a cluster may take to converge.
	SettleTime = time.Minute
	// Port is the port on which every node listens.
	Port = 8090
)

// Address returns the address of node i.
func Address(i int) string { return fmt.Sprintf("10.0.0.%d:%d", i+1, Port) }

// A Start function starts a cluster in the current bubble, and returns once its members see each other.
type Start func(t testing.TB, s Setup) Cluster

// A Setup describes a cluster.
type Setup struct {
	Members int
	Lookup  cluster.IdentityLookup
	Kinds   []cluster.Kind
	// Instrument adjusts each node's configuration, before its Cluster field is set. It may be nil.
	Instrument func(n *Node, c *cluster.Config) *cluster.Config
	// Log replaces the test's log, unless it is nil.
	Log func(text string)
}

// A Cluster is a testkit.Cluster. It is not safe for concurrent use.
type Cluster interface {
	// All returns the nodes by number, including those that have ended.
	All() []*Node
	// Connect starts a client.
	Connect() *Node
	// Replace creates a node in place of node i, which has ended, without starting it.
	Replace(i int) *Node
	Pause(i int)
	Resume(i int)
	Heal(i, j int)
	Close()
}

// A Node is a testkit.Node. Its functions may be called from any goroutine.
type Node struct {
	*cluster.Cluster

	Number  int
	Killed  *atomic.Bool
	Kill    func()
	Isolate func() // partitions it from all other nodes
}

// Sees waits until c sees exactly n members, all of them up. It returns false if ctx ends first.
func Sees(ctx context.Context, c *cluster.Cluster, n int) bool {
	down := func(m cluster.Member) bool { return m.Status != cluster.Up }
	for view := range c.Views(ctx) {
		if len(view.Members) == n && !slices.ContainsFunc(view.Members, down) {
			return true
		}
	}
	return false
}

// WithProps returns a copy of c in which opts are applied to the Props of every kind.
func WithProps(c *cluster.Config, opts ...actor.PropsOption) *cluster.Config {
	d := *c
	d.Kinds = slices.Clone(c.Kinds)
	for i, k := range d.Kinds {
		if k.Props != nil { // Join reports missing Props
			d.Kinds[i].Props = k.Props.With(opts...)
		}
	}
	return &d
}
