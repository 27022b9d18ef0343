package released_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state"
)

// This file covers indexes, which releases have stored since v0.4.0.

type (
	user struct {
		Emails []string
		Rank   rank
	}
	// A rank has a field for each encoding of a key.
	rank struct {
		Level  int
		Visits uint32
		Score  float64
		Active bool
		Code   [2]byte
		Since  time.Time
	}
)

var (
	byEmail = state.Index[user, string]{Kind: "user", Name: "email", Unique: true, Keys: func(u *user) []string { return u.Emails }}
	byRank  = state.Index[user, rank]{Kind: "user", Name: "rank", Keys: func(u *user) []rank { return []rank{u.Rank} }}

	users = map[string]user{
		identity: {[]string{"zoë@example.com", strings.Repeat("long", 251)}, rank{-1, 2, -0.5, true, [2]byte{0, 255}, stored.Born}},
		"ada":    {[]string{"ada@example.com"}, rank{Level: 3, Score: 1.5}},
	}
)

// joinUsers starts a member that maintains the indexes, and returns a function that stores a user.
func joinUsers(t *testing.T, store state.Store) (save func(name string, u user) error) {
	t.Helper()
	kind := cluster.NewKind("user", actor.PropsFromFunc(func(ctx actor.Context) {
		if u, ok := ctx.Message().(user); ok {
			*state.Of[user](ctx) = u
			ctx.Respond(true)
		}
	}), state.Keep(store, state.Type[user]{}), state.WithIndex(byEmail), state.WithIndex(byRank))
	node := join(t, kind)
	return func(name string, u user) error {
		_, err := cluster.Request[bool](t.Context(), node, kind.ID(name), u)
		return err
	}
}

func writeIndexes(t *testing.T, store state.Store) {
	t.Helper()
	save := joinUsers(t, store)
	for name, u := range users {
		require.NoError(t, save(name, u))
	}
}

func checkIndexes(t *testing.T, store state.Store) {
	t.Helper()
	names := func(page state.Page[user], err error) (names []string) {
		require.NoError(t, err)
		for _, item := range page.Items {
			names = append(names, item.ID.Identity)
		}
		return names
	}
	// No member has joined, so nothing can have rebuilt the entries.
	for name, u := range users {
		assert.Equal(t, []string{name}, names(byRank.Find(t.Context(), store, u.Rank, state.Paging{})))
		for _, email := range u.Emails {
			assert.Equal(t, []string{name}, names(byEmail.Find(t.Context(), store, email, state.Paging{})))
		}
	}

	save, bob := joinUsers(t, store), user{Emails: users["ada"].Emails}
	require.ErrorIs(t, save("bob", bob), state.ErrDuplicate)
	require.NoError(t, save("ada", user{Rank: users["ada"].Rank}))
	require.NoError(t, save("bob", bob))
	assert.Equal(t, []string{"bob"}, names(byEmail.Find(t.Context(), store, bob.Emails[0], state.Paging{})))
	assert.Equal(t, []string{identity, "bob", "ada"}, names(byRank.Range(t.Context(), store, nil, nil, state.Paging{})))
}
