package conformance

import (
	"context"
	"fmt"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
	"github.com/protocluster/workshop/pkg/protocluster/testkit/internal/rig"
)

// A ViewStoreSetup is a testkit.ViewStoreSetup, which documents its fields.
type ViewStoreSetup struct {
	Store          func(node int) cluster.ViewStore
	Network        func(node int) remote.Network
	Name           string
	Overwrite      func(data []byte)
	Cut, Heal      func(node int)
	LoseAnswer     func(node int)
	Settle         time.Duration
	Linger, Expiry time.Duration
}

// viewStoreTests lists the subtests from the most basic to the most advanced.
var viewStoreTests = []struct { //nolint:gochecknoglobals // constant table
	name string
	run  func(s *viewStoreSuite)
}{
	{"a new store is empty", emptyStore},
	{"the first write creates the record", firstWrite},
	{"a write requires the current version", compareAndSwap},
	{"an empty record differs from a missing one", emptyRecord},
	{"a record of a thousand members", largeRecord},
	{"versions never repeat", freshVersions},
	{"exactly one concurrent write succeeds", writeRace},
	{"Wait returns after a change", waitForWrite},
	{"Wait detects an earlier change", waitAfterWrite},
	{"Wait misses no change", waitForAll},
	{"Wait detects an external overwrite", waitForOverwrite},
	{"an announcement is visible", announcing},
	{"an announcement replaces the previous one", announcingAgain},
	{"an announcement is kept alive", announcedLong},
	{"an announcement survives a short partition", announcedShortCut},
	{"an announcement expires and is restored", announcedLongCut},
	{"a lost response", lostResponse},
	{"calls respect their context", boundCalls},
	{"a partitioned node recovers", cutOff},
	{"clusters with different names are separate", storeNames},
	{"two nodes can share one value", storeSharing},
	{"a client can read", storeClient},
	{"Close withdraws the announcement", closing},
}

// ViewStore implements testkit.TestViewStore.
func ViewStore(t *testing.T, setup func(t testing.TB) ViewStoreSetup) {
	for _, test := range viewStoreTests {
		t.Run(test.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { runViewStoreTest(t, test.run, setup(t)) })
		})
	}
}

// LiveViewStore implements testkit.TestLiveViewStore.
func LiveViewStore(t *testing.T, setup func(t testing.TB) ViewStoreSetup) {
	for _, test := range viewStoreTests {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			runViewStoreTest(t, test.run, setup(t))
		})
	}
}

func runViewStoreTest(t *testing.T, run func(s *viewStoreSuite), setup ViewStoreSetup) {
	t.Helper()
	s := &viewStoreSuite{T: t, ViewStoreSetup: setup}
	if s.Name == "" {
		s.Name = "shop"
	}
	defer s.close()
	run(s)
}

type viewStoreSuite struct {
	*testing.T
	ViewStoreSetup
	opened []cluster.Store
}

// storeTimeout is the timeout for calls that should be fast.
const storeTimeout = 5 * time.Second

// storeUser is a minimal cluster.Node for opening a store.
type storeUser struct {
	name    string
	self    cluster.Member
	client  bool
	network remote.Network
}

var _ cluster.Node = storeUser{}

func (u storeUser) ClusterName() string      { return u.name }
func (u storeUser) Self() cluster.Member     { return u.self }
func (u storeUser) Client() bool             { return u.client }
func (u storeUser) Strict() bool             { return true }
func (u storeUser) Changed() <-chan struct{} { return nil }
func (u storeUser) Report([]cluster.Member)  {}
func (u storeUser) Network() remote.Network  { return u.network }
func (u storeUser) Logger() *slog.Logger     { return slog.New(slog.DiscardHandler) }

// open opens the store for a node. The store is closed when the test ends.
func (s *viewStoreSuite) open(node int, adapt ...func(u *storeUser)) *storeUse {
	s.Helper()
	u := storeUser{name: s.Name, network: remote.TCP{}}
	u.self = cluster.Member{ID: fmt.Sprint("member-", node), Address: rig.Address(node), Kinds: []string{"user", "cart"}}
	if s.Network != nil {
		u.network = s.Network(node)
	}
	for _, f := range adapt {
		f(&u)
	}
	store, err := s.Store(node).OpenStore(u)
	if err != nil {
		s.Fatalf("OpenStore of node %d: %v", node, err)
	}
	s.opened = append(s.opened, store)
	return &storeUse{Store: store, s: s, node: node}
}

func (s *viewStoreSuite) close() {
	for _, store := range s.opened {
		ctx, cancel := context.WithTimeout(s.Context(), storeTimeout)
		if err := store.Close(ctx); err != nil {
			s.Errorf("Close = %v", err)
		}
		cancel()
	}
}

// needs skips the test if the setup lacks a capability.
func (s *viewStoreSuite) needs(what string, has bool) {
	s.Helper()
	if !has {
		s.Skipf("the setup has no %s", what)
	}
}
