package postgres_test

import (
	"context"
	"log"

	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/protocluster/workshop/pkg/protocluster/state/postgres"
)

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
