package dashboard_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/dashboardpb"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// A chokingStore never completes the save of a state that contains "huge".
type chokingStore struct{ *memory.Store }

func (s chokingStore) Save(ctx context.Context, c *driver.Change) error {
	if strings.Contains(string(c.State.JSON), "huge") {
		return errors.New("the upload timed out")
	}
	return s.Store.Save(ctx, c)
}

type stalls struct {
	Total      int
	Identities []struct {
		Identity, Member, WaitsFor, Error string
		Queued                            int
		Seconds                           float64
	}
}

// withWriters makes each user append the strings that it receives to its state.
func withWriters(store state.Store) func(*fixtureConfig) {
	return func(c *fixtureConfig) {
		c.reporter.Token, c.page.Token = password, password
		c.kind = cluster.NewKind("user", actor.PropsFromFunc(func(ctx actor.Context) {
			if m, ok := ctx.Message().(string); ok {
				*state.Of[string](ctx) += m
				ctx.Respond(*state.Of[string](ctx))
			}
		}), state.Keep(store, state.Type[string]{}))
	}
}

func (g *fixture) dropStalled(member int, id string, waiting bool) (text string, err error) {
	request := &dashboardpb.AskRequest{Command: "drop-stalled", Argument: id, Apply: true, Filter: &dashboardpb.Filter{Waiting: waiting}}
	return g.command(member, request, new(stalls))
}

func TestAsk_StalledSave(t *testing.T) {
	for name, row := range map[string]struct {
		waiting     bool
		text, state string
	}{
		"the save":  {false, "dropped the save of user/ada, and kept 2 queued messages", "abc"},
		"the queue": {true, "dropped the save and 2 queued messages of user/ada", "a"},
	} {
		t.Run(name, func(t *testing.T) {
			open(t, 2, func(g *fixture) {
				for _, m := range []string{"a", "huge", "b", "c"} {
					require.NoError(t, cluster.Send(g.t.Context(), g.client.Cluster, user("ada"), m))
				}
				testkit.Advance(10 * time.Second)
				for member := range 2 {
					var list stalls
					text, err := g.command(member, &dashboardpb.AskRequest{Command: "stalled"}, &list)
					require.NoError(t, err)
					require.Len(t, list.Identities, 1)
					assert.InDelta(t, 6, list.Identities[0].Seconds, 1)
					assert.Regexp(t, `user/ada +m\d +save +\d.* 2 +the upload timed out`, text)
				}

				_, err := g.dropStalled(0, "user/bob", true)
				assert.Equal(t, codes.NotFound, status.Code(err))
				text, err := g.dropStalled(1-g.NodeOf(g.client, user("ada")), "user/ada", row.waiting)
				require.NoError(t, err)
				assert.Contains(t, text, row.text)

				testkit.Advance(2 * time.Second)
				assert.Equal(t, row.state, g.ask(user("ada"), ""))
				text, err = g.command(0, &dashboardpb.AskRequest{Command: "stalled"}, new(stalls))
				require.NoError(t, err)
				assert.Equal(t, "No identity is stalled.\n", text)
			}, withWriters(chokingStore{memory.New()}))
		})
	}
}

func TestAsk_StalledStart(t *testing.T) {
	store := memory.New()
	open(t, 1, func(g *fixture) {
		pid, err := g.client.Locate(g.t.Context(), user("ada"))
		require.NoError(t, err)
		require.NoError(t, g.Node(0).System().StopAndWait(g.t.Context(), pid))
		store.Down(nil)
		for _, m := range []string{"a", "b"} {
			g.Node(0).System().Send(pid, m)
		}
		testkit.Advance(30 * time.Second)

		var list stalls
		text, err := g.command(0, &dashboardpb.AskRequest{Command: "stalled"}, &list)
		require.NoError(t, err)
		require.Regexp(t, `user/ada +m1 +start +\d.* 2 .*the store is down`, text)
		assert.InDelta(t, 26, list.Identities[0].Seconds, 1, "later attempts must not reset the time")

		text, err = g.dropStalled(0, "user/ada", false)
		require.NoError(t, err)
		assert.Contains(t, text, "dropped 2 queued messages of user/ada")
		store.Up()
		testkit.Advance(10 * time.Second)
		assert.Equal(t, "c", g.ask(user("ada"), "c"))
	}, withWriters(store))
}
