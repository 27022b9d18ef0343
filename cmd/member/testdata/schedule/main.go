// Schedule is the service of TestService_SchedulesSurviveAnUpdateAndARollback. Each wallet has one repeating schedule, and
// records its calls. The program must also build, unchanged, with the latest release.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/protocluster/workshop/chapters/capstone/theater"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/service"
	"github.com/protocluster/workshop/pkg/protocluster/state"
)

// A plan describes a wallet's schedule. The wallet's identity is its plan as JSON.
type plan struct {
	First   int64 // in Unix milliseconds
	Every   time.Duration
	OnStart bool // every activation sets the schedule, instead of Deposit
	Fails   bool // the calls fail during an outage
}

// A history is a wallet's state.
type history struct {
	Calls []int64 // the times that they were for, in Unix milliseconds
}

type wallet struct {
	theater.WalletStepsGrain

	outage string
	plan   plan
}

func (w *wallet) OnStart(ctx grain.Context) error {
	if err := json.Unmarshal([]byte(ctx.Identity().Identity), &w.plan); err != nil || !w.plan.OnStart {
		return err
	}
	return w.schedule(ctx)
}

func (w *wallet) Deposit(ctx grain.Context, _ *theater.Money) (*theater.Money, error) {
	if w.plan.OnStart {
		return nil, nil
	}
	return nil, w.schedule(ctx)
}

func (w *wallet) schedule(ctx grain.Context) error {
	return theater.WalletStepsGrainSelf(ctx).ScheduleCharge(ctx, &theater.Purchase{}, time.UnixMilli(w.plan.First), w.plan.Every)
}

func (w *wallet) Charge(ctx grain.Context, _ *theater.Purchase) (*emptypb.Empty, error) {
	// Writing the file succeeds only during an outage, and shows the test that the call has failed.
	if w.plan.Fails && os.WriteFile(filepath.Join(w.outage, ctx.Identity().Identity), nil, 0o600) == nil {
		return nil, errors.New("the bank is down")
	}
	h := state.Of[history](ctx)
	h.Calls = append(h.Calls, state.ScheduledFor(ctx).UnixMilli())
	return nil, nil
}

func routes(mux *http.ServeMux, node *cluster.Cluster, store state.Store) {
	mux.HandleFunc("POST /begin", func(w http.ResponseWriter, r *http.Request) {
		ctx, cancel := context.WithTimeout(r.Context(), time.Minute)
		defer cancel()
		if _, err := theater.NewWalletGrainClient(node, r.FormValue("wallet")).Deposit(ctx, nil); err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
		}
	})
	// This route reads the store, so that it activates no wallet.
	mux.HandleFunc("POST /histories", func(w http.ResponseWriter, r *http.Request) {
		histories := map[string]*history{}
		for paging := (state.Paging{Limit: 1000}); ; {
			page, err := state.List(r.Context(), store, theater.WalletStepsGrainKind, state.Type[history]{}, paging)
			if err != nil {
				http.Error(w, fmt.Sprint("list the wallets: ", err), http.StatusInternalServerError)
				return
			}
			for _, item := range page.Items {
				histories[item.ID.Identity] = item.State
			}
			if paging.After = page.Next; page.Next == "" {
				break
			}
		}
		_ = json.NewEncoder(w).Encode(histories)
	})
}

func main() {
	var (
		keep   bool
		config wallet
		store  state.Store
	)
	kinds := func(s state.Store) []cluster.Kind {
		store = s
		persistence := state.Durable(store, state.Type[history]{})
		if keep {
			persistence = state.Keep(store, state.Type[history]{})
		}
		return []cluster.Kind{theater.NewWalletStepsKind(func() theater.WalletStepsGrain { return new(config) }, persistence)}
	}
	service.Main("schedule", kinds,
		service.WithPublicRoutes(func(mux *http.ServeMux, node *cluster.Cluster) { routes(mux, node, store) }),
		service.WithFlags(func(flags *flag.FlagSet) {
			flags.BoolVar(&keep, "keep", false, "use state.Keep instead of state.Durable")
			flags.StringVar(&config.outage, "outage", "", "`directory` that exists during an outage")
		}))
}
