package service

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"time"

	_ "github.com/jackc/pgx/v5/stdlib" // registers the "pgx" driver

	"github.com/protocluster/workshop/benchmarks/internal/database"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/postgres"
	"github.com/protocluster/workshop/pkg/protocluster/state/sqlite"
)

// A store describes a database and how each contender connects to it.
type store struct {
	name, title string
	// open creates an empty database and returns its location. release removes it.
	open func(ctx context.Context) (place string, release func() error, err error)

	keep func(ctx context.Context, place string) (closer, error) // for package state

	driver      string // for database/sql
	source      func(place string) string
	connections int
}

type closer interface {
	state.Store
	io.Closer
}

// stores returns the databases that are available on this machine.
func stores() []store {
	all := []store{{
		name: "sqlite", title: "SQLite", open: tempFile,
		keep:   func(ctx context.Context, place string) (closer, error) { return sqlite.Open(ctx, place) },
		driver: "sqlite",
		// These settings match the durability of package sqlite. SQLite has a single
		// writer, so more connections would only contend.
		source: func(place string) string {
			return "file:" + place + "?_pragma=busy_timeout(4000)&_pragma=journal_mode(wal)&_pragma=synchronous(full)"
		},
		connections: 1,
	}}
	if database.Available() {
		all = append(all, postgresStore("postgres", "PostgreSQL", database.Config{}))
	}
	return all
}

// distantStore returns PostgreSQL with 2 ms added to each round trip.
func distantStore() store {
	return postgresStore("postgres-2ms", "PostgreSQL 2 ms away", database.Config{Delay: 2 * time.Millisecond})
}

func postgresStore(name, title string, c database.Config) store {
	return store{
		name: name, title: title,
		open: func(ctx context.Context) (string, func() error, error) {
			server, err := database.Start(ctx, c)
			if err != nil {
				return "", nil, err
			}
			return server.Place, server.Close, nil
		},
		keep:        func(ctx context.Context, place string) (closer, error) { return postgres.Open(ctx, place) },
		driver:      "pgx",
		source:      func(place string) string { return place },
		connections: c.Connections(),
	}
}

// tempFile returns the path of a SQLite file in a new temporary directory.
func tempFile(context.Context) (string, func() error, error) {
	dir, err := os.MkdirTemp("", "bench")
	return filepath.Join(dir, "bank.db"), func() error { return os.RemoveAll(dir) }, err
}
