package service

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"

	_ "github.com/jackc/pgx/v5/stdlib" // registers the "pgx" driver

	"github.com/protocluster/workshop/internal/pgserver"
	"github.com/protocluster/workshop/internal/servers"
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
	if server, err := servers.FindPostgres(); err == nil {
		all = append(all, store{
			name: "postgres", title: "PostgreSQL",
			open:        func(ctx context.Context) (string, func() error, error) { return serve(ctx, server) },
			keep:        func(ctx context.Context, place string) (closer, error) { return postgres.Open(ctx, place) },
			driver:      "pgx",
			source:      func(place string) string { return place },
			connections: 32,
		})
	}
	return all
}

// serve starts a PostgreSQL server.
func serve(ctx context.Context, binary string) (place string, release func() error, err error) {
	server, err := pgserver.New(ctx, binary)
	if err != nil {
		return "", nil, err
	}
	if err := server.Start(ctx); err != nil {
		return "", nil, errors.Join(err, server.Remove())
	}
	return server.Place(), server.Remove, nil
}

// tempFile returns the path of a SQLite file in a new temporary directory.
func tempFile(context.Context) (string, func() error, error) {
	dir, err := os.MkdirTemp("", "bench")
	return filepath.Join(dir, "bank.db"), func() error { return os.RemoveAll(dir) }, err
}
