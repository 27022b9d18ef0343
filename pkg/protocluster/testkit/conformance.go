package testkit

import (
	"testing"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
	"github.com/protocluster/workshop/pkg/protocluster/testkit/internal/conformance"
)

// TestLookup is the conformance suite for [cluster.IdentityLookup] implementations. It
// tests the lookup's locators against fake hosts, and then in a real cluster.
func TestLookup(t *testing.T, lookup func(t testing.TB) cluster.IdentityLookup) {
	conformance.Lookup(t, starter(), lookup)
}

// A ProviderSetup describes a provider to [TestProvider]. A new one is created inside
// each subtest's bubble.
type ProviderSetup struct {
	// Provider returns the provider for the node at [NodeAddress](node). Node 0 starts
	// first, and is up before the others start.
	Provider func(node int) cluster.Provider
	// Cut disconnects a member from anything that it uses other than the network, and
	// Restore reconnects it. Both may be nil.
	Cut, Restore func(m cluster.Member)
	// Settle is the longest time that a join, leave or status change takes to reach every
	// node.
	Settle time.Duration
	// Expiry is the longest time that all nodes take to remove a silent member, or to
	// readmit it once it is reachable again. It must be longer than Settle.
	Expiry time.Duration
}

// TestProvider is the conformance suite for [cluster.Provider] implementations.
func TestProvider(t *testing.T, setup func(t testing.TB) ProviderSetup) {
	conformance.Provider(t, func(t testing.TB) (conformance.Network, conformance.ProviderSetup) {
		t.Helper()
		return providerNetwork{NewNetwork()}, conformance.ProviderSetup(setup(t))
	})
}

// providerNetwork implements [conformance.Network].
type providerNetwork struct{ *Network }

func (n providerNetwork) Host(name string) remote.Network { return n.Network.Host(name) }

// A ViewStoreSetup describes a view store to [TestViewStore]. A new one is created for
// each subtest. Nodes are numbered from 0. A subtest is skipped if it needs a function
// that is nil.
type ViewStoreSetup struct {
	// Store returns the view store for a node.
	Store func(node int) cluster.ViewStore
	// Network returns the network for a node's connections. It may be nil if the store
	// makes no connections.
	Network func(node int) remote.Network
	// Name is a cluster name that is not otherwise in use. The default is "shop".
	Name string
	// Overwrite replaces the cluster's record directly in the store. If data is nil, it
	// deletes the record.
	Overwrite func(data []byte)
	// Cut silently drops a node's traffic to the store, and Heal restores it.
	Cut, Heal func(node int)
	// LoseAnswer makes the node's next Write take effect but return an error.
	LoseAnswer func(node int)
	// Settle is the longest time that Wait takes to notice a change.
	Settle time.Duration
	// Linger is the minimum time that a silent node's announcement remains in the store,
	// and Expiry is the maximum.
	Linger, Expiry time.Duration
}

// TestViewStore is the conformance suite for [cluster.ViewStore] implementations. It runs
// each subtest, including the call to setup, in a [testing/synctest] bubble.
func TestViewStore(t *testing.T, setup func(t testing.TB) ViewStoreSetup) {
	conformance.ViewStore(t, internalSetup(setup))
}

// TestLiveViewStore is like [TestViewStore], for a store outside the process. It runs the
// subtests in parallel and in real time.
func TestLiveViewStore(t *testing.T, setup func(t testing.TB) ViewStoreSetup) {
	conformance.LiveViewStore(t, internalSetup(setup))
}

func internalSetup(setup func(t testing.TB) ViewStoreSetup) func(t testing.TB) conformance.ViewStoreSetup {
	return func(t testing.TB) conformance.ViewStoreSetup {
		t.Helper()
		return conformance.ViewStoreSetup(setup(t))
	}
}
