package postgres_test

import (
	"context"
	"fmt"
	"log"

	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/postgres"
)

func Example() {
	store, err := postgres.Open(context.Background(), "postgres://shop@db.example/shop?pool_max_conns=8")
	if err != nil {
		log.Fatal(err)
	}
	defer store.Close()

	type Account struct{ Cents int64 }
	accounts := cluster.NewKind("account", actor.PropsFromFunc(func(ctx actor.Context) {
		if cents, ok := ctx.Message().(int64); ok {
			a := state.Of[Account](ctx)
			a.Cents += cents
			ctx.Respond(a.Cents) // sent once the change is committed
		}
	}), state.Keep(store, state.Type[Account]{}))
	fmt.Println(accounts.ID("ada")) // host the kind with cluster.WithKinds(accounts)
}

func ExampleOpenPool() {
	ctx := context.Background()
	pool, err := pgxpool.New(ctx, "postgres://shop@db.example/shop?connect_timeout=2&pool_ping_timeout=1s")
	if err != nil {
		log.Fatal(err)
	}
	defer pool.Close()

	store, err := postgres.OpenPool(ctx, pool)
	if err != nil {
		log.Print(err)
		return
	}
	defer store.Close() // leaves the pool open
}
