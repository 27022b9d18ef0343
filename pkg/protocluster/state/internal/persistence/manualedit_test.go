package persistence_test

import (
	"context"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/testrig/statefixture"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// An editableStore lets a test edit a row the way an administrator would.
type editableStore struct {
	*memory.Store

	last *driver.Change
}

func (s *editableStore) Save(ctx context.Context, c *driver.Change) error {
	s.last = c
	return s.Store.Save(ctx, c)
}

// edit follows the instructions in the schema files: it sets a new state, increments the
// version, and leaves the rest of the row unchanged.
func (s *editableStore) edit(t *testing.T, json string) {
	t.Helper()
	c := *s.last
	c.From, c.Version, c.Token, c.State.JSON = s.last.Version, s.last.Version+1, actor.Token{}, []byte(json)
	require.NoError(t, s.Store.Save(t.Context(), &c))
}

func TestKeep_ManualEdit(t *testing.T) {
	store := &editableStore{Store: memory.New()}
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		assert.EqualValues(t, 5, statefixture.MakeDeposit(t, c.Node(0), 5))
		store.edit(t, `{"Cents":100}`)
		assert.EqualValues(t, 107, statefixture.MakeDeposit(t, c.Node(0), 7))
		assert.Equal(t, `{"Cents":107}`, string(statefixture.Record(t, store, statefixture.Ada()).State.JSON))
	}, statefixture.Types(), testkit.WithKinds(account(store)))
}
