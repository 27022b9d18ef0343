package service

import (
	"io"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state"
)

func TestHostedKinds(t *testing.T) {
	own := func(name string) func(state.Store) cluster.Kind {
		return func(state.Store) cluster.Kind {
			return cluster.NewKind(name, actor.PropsFromFunc(func(actor.Context) {}))
		}
	}
	named := func(store state.Store) cluster.Kind { return state.NamedReminders("billing", store) }
	for _, row := range []struct {
		name      string
		kind      func(state.Store) cluster.Kind
		wantIdle  time.Duration
		wantAdded []string
	}{
		{"an ordinary kind", own("cart"), time.Minute, nil},
		{"state.Reminders", state.Reminders, 0, nil},
		{"state.NamedReminders", named, 0, []string{"reminders"}},
		{"an application's kind named reminders", own("reminders"), time.Minute, nil},
		{"an application's kind with the prefix", own("reminders-sent"), time.Minute, nil},
	} {
		t.Run(row.name, func(t *testing.T) {
			c, err := parse([]string{"-idle-timeout", "1m"}, environment(nil), io.Discard)
			require.NoError(t, err)
			var given cluster.Kind
			c.program.Kinds = func(store state.Store) []cluster.Kind {
				given = row.kind(store)
				return []cluster.Kind{given}
			}
			kinds, err := c.hostedKinds()
			require.NoError(t, err)
			assert.Same(t, given.Props, kinds[0].Props)
			assert.Equal(t, row.wantIdle, kinds[0].IdleTimeout)
			var added []string
			for _, k := range kinds[1:] {
				added = append(added, k.Name)
				assert.Zero(t, k.IdleTimeout, k.Name)
			}
			assert.Equal(t, row.wantAdded, added)
		})
	}
}
