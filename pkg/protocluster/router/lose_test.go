package router_test

import (
	"context"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
	"github.com/protocluster/workshop/pkg/protocluster/router"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

func TestRouter_LosesItsLastRoutee(t *testing.T) {
	for _, row := range []struct {
		name       string
		pool, fail bool
		stops      bool
		warnings   int
	}{
		{name: "pool fails", pool: true, fail: true, stops: true, warnings: 2},
		{name: "pool is emptied", pool: true, warnings: 1},
		{name: "group fails", fail: true, warnings: 2},
		{name: "group is emptied", warnings: 1},
	} {
		t.Run(row.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var log strings.Builder
				s := actor.NewSystem(actor.WithLogger(slog.New(slog.NewTextHandler(&log, nil))))
				defer s.Shutdown(context.Background())
				routee := onJob(func(ctx actor.Context, _ Job) {
					if row.fail {
						panic("routee")
					}
					ctx.Stop(ctx.Self())
				})
				props := router.NewRoundRobinPool(2, routee)
				if !row.pool {
					props = router.NewRoundRobinGroup(s.Spawn(routee), s.Spawn(routee))
				}
				pid := s.Spawn(props)
				for range 60 { // more than the restart limit
					s.Send(pid, Job{})
					testkit.Advance(10 * time.Millisecond)
				}
				_, err := actor.Ask[*router.Routees](t.Context(), s, pid, &router.GetRoutees{})
				assert.Equal(t, row.stops, err != nil, "GetRoutees returned %v", err)
				assert.Equal(t, row.warnings, strings.Count(log.String(), "router: removed a routee"))
			})
		})
	}
}

// The worker registers itself as NewGroup recommends.
func TestGroup_WorkerRejoinsOnce(t *testing.T) {
	type register struct{}
	routes := []testkit.Route{{From: "10.0.0.1", To: "10.0.0.2"}, {From: "10.0.0.2", To: "10.0.0.1"}}
	for _, cut := range [][]testkit.Route{routes[:1], routes[1:], routes} {
		testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
			s := c.Node(0).System()
			group := actor.NewPID(s.Address(), s.Spawn(router.NewRoundRobinGroup()).ID)
			c.AddClient().System().Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
				switch ctx.Message().(type) {
				case *actor.Started, register:
					ctx.Watch(group)
					ctx.Send(group, &router.AddRoutee{PID: ctx.Self()})
				case *actor.Terminated:
					ctx.System().Scheduler().SendOnce(time.Second, ctx.Self(), register{})
				}
			}))
			testkit.Advance(time.Second)
			c.Network.Cut(cut...)
			testkit.Advance(10 * time.Second)
			c.Network.HealAll()
			testkit.Advance(time.Minute)
			routees, err := actor.Ask[*router.Routees](t.Context(), s, group, &router.GetRoutees{})
			require.NoError(t, err)
			assert.Len(t, routees.PIDs, 1, "cut %v", cut)
		}, testkit.WithSharedMessages(), testkit.WithConfig(func(_ int, c *cluster.Config) *cluster.Config {
			c.Remote = c.Remote.With(remote.WithTypes(&router.AddRoutee{}))
			return c
		}))
	}
}
