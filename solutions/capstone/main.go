// Command capstone runs the finished box office, with a seat map at http://127.0.0.1:8080.
// It keeps its state in boxoffice.db. Run it with -help to list its flags.
package main

import (
	"flag"
	"net/http"
	"time"

	"github.com/protocluster/workshop/chapters/capstone/payments"
	"github.com/protocluster/workshop/chapters/capstone/theater"
	"github.com/protocluster/workshop/chapters/capstone/web"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	_ "github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/consul" // for the lab
	"github.com/protocluster/workshop/pkg/protocluster/remote"
	"github.com/protocluster/workshop/pkg/protocluster/service"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	resale "github.com/protocluster/workshop/solutions/capstone/08_resale"
	"github.com/protocluster/workshop/solutions/capstone/boxoffice"
)

func main() {
	var provider string
	var holdFor time.Duration
	flags := func(f *flag.FlagSet) {
		f.StringVar(&provider, "payments", "", "`URL` of the payment provider; if empty, a fake runs in this process")
		f.DurationVar(&holdFor, "hold", 10*time.Minute, "how long an unpaid seat is held")
	}
	var env theater.Env
	kinds := func(store state.Store) []cluster.Kind {
		env = theater.Env{Store: store, Payments: payments.At(provider), HoldFor: holdFor}
		return append(boxoffice.IndexTickets(boxoffice.Kinds(env)), resale.Kinds(env)...)
	}
	routes := func(mux *http.ServeMux, node *cluster.Cluster) {
		web.Routes(mux, node)
		mux.HandleFunc("GET /tickets", func(w http.ResponseWriter, r *http.Request) { boxoffice.Tickets(env.Store, w, r) })
	}
	types := remote.WithTypes(resale.Messages()...)
	service.Main("boxoffice", kinds, service.WithFlags(flags), service.WithRemote(types), service.WithPublicRoutes(routes))
}
