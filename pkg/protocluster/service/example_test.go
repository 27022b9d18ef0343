package service_test

import (
	"fmt"
	"net/http"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
	"github.com/protocluster/workshop/pkg/protocluster/service"
	"github.com/protocluster/workshop/pkg/protocluster/state"
)

// A service with one persistent kind and one HTTP route. Run it with "go run .", then try
// "curl -X POST localhost:8080/visits/ada".
func ExampleMain() {
	type Visit struct{}
	type Visits struct{ Count int }
	kinds := func(store state.Store) []cluster.Kind {
		return []cluster.Kind{cluster.NewKind("user", actor.PropsFromFunc(func(ctx actor.Context) {
			if _, ok := ctx.Message().(*Visit); ok {
				state.Of[Visits](ctx).Count++
				ctx.Respond(state.Of[Visits](ctx).Count)
			}
		}), state.Keep(store, state.Type[Visits]{}))}
	}
	routes := func(mux *http.ServeMux, node *cluster.Cluster) {
		mux.HandleFunc("POST /visits/{user}", func(w http.ResponseWriter, r *http.Request) {
			count, err := cluster.Request[int](r.Context(), node, cluster.Identity{Kind: "user", Identity: r.PathValue("user")}, &Visit{})
			if err != nil {
				http.Error(w, err.Error(), http.StatusServiceUnavailable)
				return
			}
			fmt.Fprintln(w, count)
		})
	}
	service.Main("visits", kinds, service.WithPublicRoutes(routes), service.WithRemote(remote.WithTypes(&Visit{})))
}
