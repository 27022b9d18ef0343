package index_test

import (
	"bytes"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

const scanned = "state: an index is up to date with this build"

// withKeys returns the next release of d, in which f turns an email into its keys.
func (d directory) withKeys(f func(email string) string) directory {
	d.Keys = func(p *Profile) []string { return strings.Fields(f(p.Email)) }
	return d
}

func logTo(log *bytes.Buffer) testkit.ClusterOption {
	return testkit.WithClusterLogger(slog.New(slog.NewTextHandler(log, nil)))
}

// runFor runs n members of d for a minute, and returns their log.
func (d directory) runFor(t *testing.T, n int) string {
	var log bytes.Buffer
	runUsers(t, n, d.indexed(), func(*testing.T, *testkit.Cluster) { testkit.Advance(time.Minute) }, logTo(&log))
	return log.String()
}

func TestRepair_FollowsChangedKeys_Slow(t *testing.T) {
	rows := []struct {
		name string
		keys func(string) string
		want map[string][]string
	}{
		{"replaced", strings.ToLower, map[string][]string{"A": nil, "a": {"ada"}}},
		{"added", func(email string) string { return email + " also-" + email }, map[string][]string{"A": {"ada"}, "also-A": {"ada"}}},
		{"removed", func(string) string { return "" }, map[string][]string{"A": nil}},
	}
	for _, row := range rows {
		for _, format := range []state.Format[Profile]{nil, profileJournal} {
			for _, unique := range []bool{false, true} {
				t.Run(fmt.Sprintf("%s/journal=%t/unique=%t", row.name, format != nil, unique), func(t *testing.T) {
					d := newDirectory(format, unique)
					runUsers(t, 1, d.indexed(), func(t *testing.T, c *testkit.Cluster) {
						require.NoError(t, editUser(t, c.Node(0), "ada", Edit{Email: "A"}))
						testkit.Advance(time.Minute)
					})

					d = d.withKeys(row.keys)
					assert.Equal(t, 1, strings.Count(d.runFor(t, 3), scanned), "scans by members that start together")
					for key, want := range row.want {
						assert.Equal(t, want, d.holders(t, key), key)
					}
				})
			}
		}
	}
}

func TestRepair_QueryOfAnOutdatedEntryIsNotReady(t *testing.T) {
	d := newDirectory(nil, false)
	d.put(t, "ada", 1, `{"Email":"A"}`)
	d.runFor(t, 1)
	_, err := d.withKeys(strings.ToLower).Find(t.Context(), d.store, "A", state.Paging{})
	require.ErrorIs(t, err, state.ErrIndexNotReady)
	assert.ErrorContains(t, err, "an entry does not match its state")
}

// The executable is the same, and the sample agrees.
func TestRepair_ScansAfterARestartWhileQueriesAndSavesContinue(t *testing.T) {
	d := newDirectory(nil, true)
	for i := range 260 {
		d.put(t, fmt.Sprintf("%03d", i), 1, fmt.Sprintf(`{"Email":"e%03d"}`, i))
	}
	d.runFor(t, 1)

	d = d.withKeys(strings.NewReplacer("e259", "last").Replace)
	runUsers(t, 2, d.indexed(), func(t *testing.T, c *testkit.Cluster) {
		for i := range 15 {
			assert.Equal(t, []string{"000"}, d.holders(t, "e000"))
			require.NoError(t, editUser(t, c.Node(0), "new", Edit{Email: fmt.Sprint("f", i)}))
			testkit.Advance(2 * time.Second)
		}
	})
	assert.Equal(t, []string{"259"}, d.holders(t, "last"))
}

// wantBlocked checks that d neither answers a query nor accepts a key.
func (d directory) wantBlocked(t *testing.T, node *testkit.Node) {
	t.Helper()
	_, err := d.Find(t.Context(), d.store, "nobody", state.Paging{})
	require.ErrorIs(t, err, state.ErrIndexNotReady)
	require.ErrorIs(t, editUser(t, node, "eve", Edit{Email: "E"}), state.ErrIndexNotReady)
}

func TestRepair_AWrongSampleBlocksTheIndexFromTheStart(t *testing.T) {
	for _, format := range []state.Format[Profile]{nil, profileJournal} {
		d := newDirectory(format, true)
		runUsers(t, 1, d.indexed(), func(t *testing.T, c *testkit.Cluster) {
			require.NoError(t, editUser(t, c.Node(0), "ada", Edit{Email: "A"}))
		})

		d = d.withKeys(strings.ToLower)
		runUsers(t, 2, d.indexed(), func(t *testing.T, c *testkit.Cluster) {
			d.wantBlocked(t, c.Node(0))
			testkit.Advance(5 * time.Second)
			d.wantBlocked(t, c.Node(1))

			testkit.Advance(30 * time.Second)
			assert.Equal(t, []string{"ada"}, d.holders(t, "a"))
			require.ErrorIs(t, editUser(t, c.Node(0), "bob", Edit{Email: "a"}), state.ErrDuplicate)
			require.NoError(t, editUser(t, c.Node(0), "eve", Edit{Email: "E"}))
		})
		page, err := state.List(t.Context(), d.store, "user", format, state.Paging{})
		require.NoError(t, err)
		assert.Len(t, page.Items, 2, "the block has left an identity behind")
	}
}

func TestRepair_TheBlockLastsUntilAllMembersAgree(t *testing.T) {
	for leaves, key := range []string{"a", "A"} { // an update, and a rollback
		old := newDirectory(nil, true)
		releases := []directory{old, old.withKeys(strings.ToLower)}
		old.put(t, "ada", 1, `{"Email":"A"}`)
		testkit.Run(t, 0, func(t *testing.T, c *testkit.Cluster) {
			c.Add(cluster.WithKinds(releases[0].indexed()))
			testkit.Advance(20 * time.Second)
			c.Add(cluster.WithKinds(releases[1].indexed()))
			for range 25 {
				old.wantBlocked(t, c.Node(0))
				testkit.Advance(2 * time.Second)
			}

			c.Leave(leaves)
			testkit.Advance(35 * time.Second)
			assert.Equal(t, []string{"ada"}, releases[1-leaves].holders(t, key))
		}, withEdits())
	}
}

// A member without the index has changed more identities than Join brings up to date.
func TestRepair_StaleIdentitiesDoNotBlockTheIndex(t *testing.T) {
	d := newDirectory(nil, true)
	for _, domain := range []string{"old", "new"} {
		for i := range 260 { // the last ones have the first keys, so they are in the sample
			d.put(t, fmt.Sprintf("%03d", i), 1, fmt.Sprintf(`{"Email":"%03d@%s"}`, 260-i, domain))
		}
		assert.NotContains(t, d.runFor(t, 1), "doesn't match")
	}
}

func TestRepair_CoversTheSavesOfMembersThatLeave(t *testing.T) {
	for _, rollBack := range []bool{false, true} {
		t.Run(fmt.Sprint("rollBack=", rollBack), func(t *testing.T) {
			old := newDirectory(nil, false)
			next := old.withKeys(strings.ToLower)
			old.put(t, "ada", 1, `{"Email":"A"}`)
			testkit.Run(t, 0, func(t *testing.T, c *testkit.Cluster) {
				c.Add(cluster.WithKinds(old.indexed()))
				testkit.Advance(time.Minute)
				c.Add(cluster.WithKinds(next.indexed()))
				testkit.Advance(time.Minute) // long enough for a scan
				const users = 40
				for i := range users {
					require.NoError(t, editUser(t, c.Node(0), fmt.Sprint(i), Edit{Email: "B"}))
				}

				leaves, stays, key := 0, next, "b"
				if rollBack {
					leaves, stays, key = 1, old, "B"
				}
				c.Leave(leaves)
				testkit.Advance(time.Minute)
				assert.Len(t, stays.holders(t, key), users)
			}, withEdits())
		})
	}
}

func TestRepair_ReportsDuplicatesThatNewKeysCreate(t *testing.T) {
	d := newDirectory(nil, true)
	d.put(t, "ada", 1, `{"Email":"A"}`)
	d.put(t, "bob", 1, `{"Email":"a"}`)
	d.runFor(t, 1)

	d = d.withKeys(strings.ToLower)
	assert.Contains(t, d.runFor(t, 1), "shares a key with another")
	assert.Equal(t, []string{"ada", "bob"}, d.holders(t, "a"))
	runUsers(t, 1, d.indexed(), func(t *testing.T, c *testkit.Cluster) {
		assert.ErrorIs(t, editUser(t, c.Node(0), "eve", Edit{Email: "A"}), state.ErrDuplicate)
	})
}

func TestRepair_LeavesAnUnreadableIdentityAlone(t *testing.T) {
	d := newDirectory(nil, false)
	d.put(t, "ada", 1, `{"Email":"A"}`)
	d.put(t, "bob", 1, `{"Email":"B"}`)
	d.runFor(t, 1)

	d = d.withKeys(func(email string) string {
		if email == "B" {
			panic("keys bug")
		}
		return strings.ToLower(email)
	})
	d.runFor(t, 1)
	assert.Equal(t, []string{"ada"}, d.holders(t, "a"))
}

func TestRepair_ContinuesAfterAnOutage(t *testing.T) {
	d := newDirectory(nil, false)
	d.put(t, "ada", 1, `{"Email":"A"}`)
	d.runFor(t, 1)

	d = d.withKeys(strings.ToLower)
	runUsers(t, 2, d.indexed(), func(*testing.T, *testkit.Cluster) {
		d.store.Down(nil)
		testkit.Advance(time.Minute)
		d.store.Up()
		d.store.LoseAnswers(3)
		testkit.Advance(2 * time.Minute)
	})
	assert.Equal(t, []string{"ada"}, d.holders(t, "a"))
}
