// Tally is a service that TestService_MixedVersionsPassOneWayMessages builds from the sources of different versions.
// It must also build with the latest release.
package main

import (
	"fmt"
	"net/http"
	"strconv"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/service"
	"github.com/protocluster/workshop/pkg/protocluster/state"
)

const grains, each = 12, 20

// tally counts the numbers that a grain has received, and those that were not the next of their round.
type tally struct{ Received, Misplaced int }

func receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case int:
		t := state.Of[tally](ctx)
		if m != t.Received%each {
			t.Misplaced++
		}
		t.Received++
	case string:
		ctx.Respond(fmt.Sprintf("%+v", *state.Of[tally](ctx)))
	}
}

// round sends the numbers to each grain, and returns how many grains then have each tally.
func round(r *http.Request, node *cluster.Cluster) (map[string]int, error) {
	tallies := make(map[string]int)
	for g := range grains {
		id := cluster.Identity{Kind: "tally", Identity: strconv.Itoa(g)}
		for n := range each {
			if err := cluster.Send(r.Context(), node, id, n); err != nil {
				return nil, err
			}
		}

		reply, err := cluster.Request[string](r.Context(), node, id, "read")
		if err != nil {
			return nil, err
		}
		tallies[reply]++
	}
	return tallies, nil
}

func main() {
	kinds := func(store state.Store) []cluster.Kind {
		return []cluster.Kind{cluster.NewKind("tally", actor.PropsFromFunc(receive), state.Keep(store, state.Type[tally]{}))}
	}
	service.Main("tally", kinds, service.WithPublicRoutes(func(mux *http.ServeMux, node *cluster.Cluster) {
		mux.HandleFunc("POST /round", func(w http.ResponseWriter, r *http.Request) {
			tallies, err := round(r, node)
			fmt.Fprint(w, tallies, " ", err)
		})
	}))
}
