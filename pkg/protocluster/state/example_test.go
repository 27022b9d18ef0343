package state_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/test"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/disthash"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/sqlite"
)

// Visits is the persistent state of a user.
type Visits struct{ Count int }

// This example counts a user's visits on one node, then continues the count on another
// node that starts later.
func Example() {
	ctx := context.Background()
	dir, err := os.MkdirTemp("", "")
	if err != nil {
		fmt.Println(err)
		return
	}
	defer os.RemoveAll(dir)
	store, err := sqlite.Open(ctx, filepath.Join(dir, "shop.db"))
	if err != nil {
		fmt.Println(err)
		return
	}
	defer store.Close()

	user := cluster.NewKind("user", actor.PropsFromFunc(func(ctx actor.Context) {
		if _, ok := ctx.Message().(string); ok {
			visits := state.Of[Visits](ctx)
			visits.Count++
			ctx.Respond(fmt.Sprintf("visit %d", visits.Count))
		}
	}), state.Keep(store, state.Type[Visits]{}))

	for range 2 {
		config := cluster.Configure("shop", test.NewTestProvider(test.NewInMemAgent()), disthash.New(),
			remote.Configure("127.0.0.1", 0), cluster.WithKinds(user))
		node := cluster.New(actor.NewSystem(), config)
		if err := node.Join(ctx); err != nil {
			fmt.Println(err)
			return
		}
		for range 2 {
			reply, err := cluster.Request[string](ctx, node, user.ID("123"), "hello")
			fmt.Println(reply, err)
		}
		if err := node.Leave(ctx); err != nil {
			fmt.Println(err)
		}
	}
	// Output:
	// visit 1 <nil>
	// visit 2 <nil>
	// visit 3 <nil>
	// visit 4 <nil>
}
