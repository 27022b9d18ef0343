package released_test

import (
	"encoding/json/v2"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// This file covers the record of an index's hosts and scan, which releases have stored since v0.17.0.

// An indexRecord is the stored record of an index whose entries are up to date.
type indexRecord struct {
	Build string `json:"build"` // only v0.17.0 writes it, and scans the index unless it is its own
	Done  bool   `json:"done"`
	Hosts []struct {
		ID    string `json:"id"`
		Build string `json:"build"`
	} `json:"hosts"`
}

func nicknameIndex(key func(nickname string) string) state.Index[string, string] {
	return state.Index[string, string]{Kind: "player", Name: "nickname", Keys: func(s *string) []string { return []string{key(*s)} }}
}

// startPlayers starts a member that maintains index, for grains whose state is the last string that they have received.
func startPlayers(t *testing.T, store state.Store, index state.Index[string, string]) *testkit.Cluster {
	t.Helper()
	kind := cluster.NewKind(index.Kind, actor.PropsFromFunc(func(ctx actor.Context) {
		if nickname, ok := ctx.Message().(string); ok {
			*state.Of[string](ctx) = nickname
			ctx.Respond(true)
		}
	}), state.Keep(store, state.Type[string]{}), state.WithIndex(index), cluster.Eventual())
	return testkit.NewCluster(t, 1, testkit.WithKinds(kind))
}

// wantFinishedScan verifies that the record of the players' index has the form of an indexRecord, and returns its version.
func wantFinishedScan(t *testing.T, store state.Store) uint64 {
	t.Helper()
	row, err := store.Load(t.Context(), cluster.Identity{Kind: "protocluster.index", Identity: "player/nickname"}, actor.Token{})
	require.NoError(t, err)

	var r indexRecord
	require.NoError(t, json.Unmarshal(row.State.JSON, &r, json.RejectUnknownMembers(true)))
	assert.True(t, r.Done)
	require.Len(t, r.Hosts, 1)
	assert.NotEmpty(t, r.Hosts[0].ID)
	assert.NotEmpty(t, r.Hosts[0].Build, "v0.17.0 would take the host for one without the index")
	return row.Version
}

func writeIndexRecord(t *testing.T, open opener) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		store := open(t)
		nodes := startPlayers(t, store, nicknameIndex(strings.ToUpper))
		defer nodes.Close()
		_, err := cluster.Request[bool](t.Context(), nodes.Node(0).Cluster, cluster.Identity{Kind: "player", Identity: identity}, "Zoë")
		require.NoError(t, err)

		testkit.Advance(time.Minute)
		wantFinishedScan(t, store)
	})
}

// checkIndexRecord verifies that a member with other keys takes the record over, rewrites the entries, and keeps the record's form.
func checkIndexRecord(t *testing.T, open opener) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		store := open(t)
		before := wantFinishedScan(t, store)

		index := nicknameIndex(strings.ToLower)
		nodes := startPlayers(t, store, index)
		defer nodes.Close()
		testkit.Advance(time.Minute)

		assert.Greater(t, wantFinishedScan(t, store), before)
		page, err := index.Find(t.Context(), store, "zoë", state.Paging{})
		require.NoError(t, err)
		require.Len(t, page.Items, 1)
		assert.Equal(t, identity, page.Items[0].ID.Identity)
	})
}
