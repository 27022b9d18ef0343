// Command capstone runs your box office, with a seat map at http://127.0.0.1:8080.
// It keeps its state in capstone.db. Run it with -help to list its flags.
package main

import (
	"flag"
	"time"

	resale "github.com/protocluster/workshop/chapters/capstone/08_resale"
	"github.com/protocluster/workshop/chapters/capstone/boxoffice"
	"github.com/protocluster/workshop/chapters/capstone/payments"
	"github.com/protocluster/workshop/chapters/capstone/theater"
	"github.com/protocluster/workshop/chapters/capstone/web"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	_ "github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/consul" // for the lab
	"github.com/protocluster/workshop/pkg/protocluster/remote"
	"github.com/protocluster/workshop/pkg/protocluster/service"
	"github.com/protocluster/workshop/pkg/protocluster/state"
)

func main() {
	var provider string
	var holdFor time.Duration
	flags := func(f *flag.FlagSet) {
		f.StringVar(&provider, "payments", "", "`URL` of the payment provider; if empty, a fake runs in this process")
		f.DurationVar(&holdFor, "hold", 10*time.Minute, "how long an unpaid seat is held")
	}
	kinds := func(store state.Store) []cluster.Kind {
		env := theater.Env{Store: store, Payments: payments.At(provider), HoldFor: holdFor}
		return append(boxoffice.Kinds(env), resale.Kinds(env)...)
	}
	types := remote.WithTypes(append(boxoffice.Messages(), resale.Messages()...)...)
	service.Main("capstone", kinds, service.WithFlags(flags), service.WithRemote(types), service.WithPublicRoutes(web.Routes))
}
