package router_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/router"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

func TestGroup_RestartedWorkerJoinsOnce(t *testing.T) {
	for _, host := range []string{"router", "server", "client"} {
		t.Run(host, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n := testkit.NewNetwork()
				front := startNode(t, n, "router", false)
				back := front
				if host != "router" {
					back = startNode(t, n, host, host == "client")
				}
				group := front.Spawn(router.NewRoundRobinGroup())
				worker := back.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
					switch ctx.Message().(type) {
					case *actor.Started:
						ctx.Request(group, &router.AddRoutee{PID: ctx.Self()})
					case Job:
						panic("worker")
					}
				}))
				for range 3 {
					back.Send(worker, Job{})
					testkit.Advance(time.Second)
				}
				routees, err := actor.Ask[*router.Routees](t.Context(), front, group, &router.GetRoutees{})
				require.NoError(t, err)
				assert.Len(t, routees.PIDs, 1)
			})
		})
	}
}
