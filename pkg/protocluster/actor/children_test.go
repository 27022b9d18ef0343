package actor_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

func TestChildren_AreSortedByID(t *testing.T) {
	bubble(t, func(t *testing.T, s *actor.System) {
		props := new(journal).puppet("any")
		ids, err := within[[]string](t, s, s.Spawn(props), func(ctx actor.Context) any {
			for _, name := range []string{"c", "b", "a"} {
				_, _ = ctx.SpawnNamed(props, name)
			}
			var ids []string
			for _, child := range ctx.Children() {
				ids = append(ids, child.ID)
			}
			return ids
		})
		require.NoError(t, err)
		assert.Len(t, ids, 3)
		assert.IsIncreasing(t, ids)
	})
}
