// Package postgrestest runs a PostgreSQL server for tests: a process of its own, with its
// files in a temporary folder, that listens at a socket there and at no port.
//
// It starts the server and what initdb does, and ends both with the test.
package postgrestest

import (
	"context"
	"fmt"
	"os"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/protocluster/workshop/internal/installed"
	"github.com/protocluster/workshop/internal/pgserver"
)

// Server is a PostgreSQL server. Its methods are for the test's goroutine.
type Server struct {
	t      testing.TB
	ctx    context.Context //nolint:containedctx // the test's, which outlives no call
	server *pgserver.Server
	count  int
}

// Start runs a server until the test ends, and returns once it answers. If there is no
// PostgreSQL the test is skipped, or fails if CI is "true".
func Start(t testing.TB, settings ...string) *Server {
	t.Helper()
	binary, err := installed.Postgres()
	if err != nil {
		skip := t.Skipf
		if os.Getenv("CI") == "true" {
			skip = t.Fatalf
		}
		skip("no PostgreSQL: run apt-get install postgresql, or set POSTGRES_BIN: %v", err)
	}
	server, err := pgserver.New(t.Context(), binary, append([]string{"max_connections = 50", "shared_buffers = 32MB"}, settings...)...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = server.Remove() })
	s := &Server{t: t, ctx: t.Context(), server: server}
	s.Restart()
	return s
}

// Restart starts the server again after Stop or Kill, with the same files.
func (s *Server) Restart() {
	s.t.Helper()
	if err := s.server.Start(s.ctx); err != nil {
		s.t.Fatal(err)
	}
}

// Kill ends the server without warning, as a crash does, and returns when it has ended.
func (s *Server) Kill() { s.server.End(os.Kill) }

// Stop ends the server, which breaks its connections, and returns when it has ended.
func (s *Server) Stop() { s.server.End(os.Interrupt) }

// URL returns where a part of the database is that holds nothing yet.
func (s *Server) URL() string {
	s.t.Helper()
	s.count++
	name := fmt.Sprint("part", s.count)
	s.Exec(s.server.Place(), "CREATE SCHEMA "+name)
	return s.server.Place() + " search_path=" + name
}

// Exec runs statements where url says.
func (s *Server) Exec(url, statements string) {
	s.t.Helper()
	conn, err := pgx.Connect(s.ctx, url)
	if err != nil {
		s.t.Fatal(err)
	}
	defer conn.Close(s.ctx)
	if _, err := conn.PgConn().Exec(s.ctx, statements).ReadAll(); err != nil {
		s.t.Fatalf("%s: %v", statements, err)
	}
}
