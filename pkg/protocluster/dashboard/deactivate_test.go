package dashboard_test

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/dashboardpb"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

func (g *fixture) deactivate(member int, id string) (text string, err error) {
	return g.command(member, &dashboardpb.AskRequest{Command: "deactivate", Argument: id, Apply: true}, new(struct{}))
}

func TestDeactivate_ReloadsARepairedState(t *testing.T) {
	store := memory.New()
	open(t, 2, func(g *fixture) {
		for member := range 2 {
			before, repaired := g.ask(user("ada"), "x"), fmt.Sprint("repair ", member)
			assert.Contains(t, g.inspect("user/ada"), "No problem was found")
			save(g.t, store, &driver.Change{ID: user("ada"), State: value(`"` + repaired + `"`)})
			require.Equal(t, before, g.ask(user("ada"), ""))
			assert.Contains(t, g.inspect("user/ada"), fmt.Sprintf("older than its row: it has version %d, and the database has", 2*member+1))

			text, err := g.deactivate(member, "user/ada")
			require.NoError(t, err)
			assert.Regexp(t, `^Deactivated user/ada on m\d\.`, text)
			text, err = g.deactivate(member, "user/ada")
			require.NoError(t, err)
			assert.Equal(t, "user/ada is not active.\n", text)
			assert.Equal(t, repaired, g.ask(user("ada"), ""))
			assert.Contains(t, g.inspect("user/ada"), "No problem was found")
		}
		_, err := g.deactivate(0, "user")
		assert.ErrorContains(t, err, "use the form kind/identity")
		_, err = g.deactivate(0, "User/ada")
		assert.ErrorContains(t, err, "No member hosts kind User. Did you mean user?")
	}, withWriters(store))
}

func TestDeactivate_LosesNoMessage(t *testing.T) {
	for _, members := range []int{1, 2} {
		open(t, members, func(g *fixture) {
			var want strings.Builder
			var wg sync.WaitGroup
			wg.Go(func() {
				for i := range 200 {
					fmt.Fprint(&want, i, ",", i, ";")
					assert.NoError(t, cluster.Send(g.t.Context(), g.client.Cluster, user("ada"), fmt.Sprint(i, ",")))
					_, err := cluster.Request[string](g.t.Context(), g.client.Cluster, user("ada"), fmt.Sprint(i, ";"))
					assert.NoError(t, err)
				}
			})
			for i := range 10 {
				<-time.After(25 * time.Millisecond)
				assert.NotContains(t, g.inspect("user/ada"), "older")
				text, err := g.deactivate(i%members, "user/ada")
				require.NoError(t, err)
				assert.Contains(t, text, "Deactivated")
			}
			wg.Wait()
			assert.Equal(t, want.String(), g.ask(user("ada"), ""))
		}, withWriters(pacedStore{memory.New()}))
	}
}

// A pacedStore takes 10 milliseconds to save.
type pacedStore struct{ *memory.Store }

func (s pacedStore) Save(ctx context.Context, c *driver.Change) error {
	<-time.After(10 * time.Millisecond)
	return s.Store.Save(ctx, c)
}

func TestDeactivate_RequiresTheCredential(t *testing.T) {
	open(t, 1, func(g *fixture) {
		g.visit(1)
		for _, question := range []string{"deactivate", "own-deactivation"} {
			assert.Contains(t, g.text(&dashboardpb.AskRequest{Command: question, Argument: "user/0"}), "PermissionDenied")
		}
	})
}

func TestDeactivate_ReportsAHostThatDoesNotAnswer(t *testing.T) {
	open(t, 2, func(g *fixture) {
		g.ask(user("ada"), "x")
		other := 1 - g.NodeOf(g.client, user("ada"))
		g.Partition(0, 1)
		defer g.Heal(0, 1)
		_, err := g.deactivate(other, "user/ada")
		assert.ErrorContains(t, err, "may be active on a member that is not responding")
	}, withWriters(memory.New()))
}

func TestAsk_ReportsAnIdentityThatCannotStart(t *testing.T) {
	inspecting(t, func(t *testing.T, g *fixture, store *memory.Store) {
		members, work := &dashboardpb.AskRequest{Command: "members"}, &dashboardpb.AskRequest{Command: "work"}
		save(t, store, &driver.Change{ID: user("bob"), State: value(`{"Note":7}`)})
		g.ask(user("ada"), "post user/bob")
		for range 20 {
			testkit.Advance(30 * time.Second)
			require.Contains(t, g.text(members), "Identities of kind user have failed to start")
		}
		assert.Contains(t, g.text(work), "An identity of kind user can't start, so its calls are blocked")
		assert.NotContains(t, g.text(members), "older version")

		save(t, store, &driver.Change{ID: user("bob"), State: value(`{"Note":"funded"}`)})
		testkit.Advance(3 * time.Minute)
		assert.Contains(t, g.text(members), "Healthy")
		assert.NotContains(t, g.text(work), "blocked")
	})
}

func TestFailures_NamesAnIdentityThatARequestCannotStart(t *testing.T) {
	var logged strings.Builder
	logging := testkit.WithClusterLogger(slog.New(slog.NewTextHandler(&logged, &slog.HandlerOptions{Level: slog.LevelWarn})))
	inspecting(t, func(t *testing.T, g *fixture, store *memory.Store) {
		save(t, store, &driver.Change{ID: user("bob"), State: value(`{"Rating":7}`)})
		for range 3 {
			_, err := cluster.Request[any](t.Context(), g.client.Cluster, user("bob"), "note a")
			require.Error(t, err)
			testkit.Advance(time.Second)
		}

		assert.Contains(t, g.text(&dashboardpb.AskRequest{Command: "members"}), "see the admin commands failures")
		assert.Regexp(t, `an actor failed to start.* identity=user/bob .*Rating`, logged.String())
		assert.Equal(t, 1, strings.Count(logged.String(), "an actor failed to start"))
	}, func(c *fixtureConfig) { c.options = []testkit.ClusterOption{logging} })
}

func TestInspect_AbridgesALargeMap(t *testing.T) {
	inspecting(t, func(t *testing.T, g *fixture, store *memory.Store) {
		var items []string
		for i := range 2000 {
			items = append(items, fmt.Sprintf(`"item%d":{"Level":12345678901234567890}`, i))
		}
		for n, want := range map[int]string{100: `"item99"`, 2000: `"…": "1,950 more entries"`} {
			save(t, store, &driver.Change{ID: user("ada"), State: value(`{"Items":{` + strings.Join(items[:n], ",") + `},"Note":"last"}`)})
			text := g.inspect("user/ada")
			assert.Less(t, len(text), 10_000)
			for _, part := range []string{want, `"item49"`, "12345678901234567890", `"Note": "last"`} {
				assert.Contains(t, text, part)
			}
		}
	})
}
