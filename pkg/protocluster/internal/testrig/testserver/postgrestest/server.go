// Package postgrestest runs a PostgreSQL server for the duration of a test. The server is
// a separate process that keeps its files in a temporary directory and listens only on a
// Unix socket there.
package postgrestest

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/protocluster/workshop/internal/pgserver"
	"github.com/protocluster/workshop/internal/servers"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/testserver/daemon"
)

// A Server is a PostgreSQL server. Call its methods only from the test's goroutine.
type Server struct {
	t      testing.TB
	ctx    context.Context //nolint:containedctx // the server lives only as long as the test
	server *pgserver.Server
	count  int
}

// Start starts a server, waits until it accepts connections, and stops it when the test
// ends. If PostgreSQL is not installed, Start skips the test, or fails it if the CI
// environment variable is "true". With -short, it always skips the test.
func Start(t testing.TB, settings ...string) *Server {
	t.Helper()
	if testing.Short() {
		t.Skip("starts PostgreSQL")
	}
	binary, err := servers.FindPostgres()
	if err != nil {
		daemon.Missing(t, "PostgreSQL is not installed; run apt-get install postgresql, or set POSTGRES_BIN: %v", err)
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

// RestartAs restarts the server, either as a read-only standby or as a primary again.
func (s *Server) RestartAs(standby bool) {
	s.t.Helper()
	s.Stop()
	if err := s.server.SetStandby(standby); err != nil {
		s.t.Fatal(err)
	}
	s.Restart()
}

// Backup copies the server's data. The returned function restarts the server from that copy, which
// has the effect of a failover to a lagging standby. Call it at most once.
func (s *Server) Backup() (restore func()) {
	s.t.Helper()
	replace, err := s.server.Backup(s.ctx)
	if err != nil {
		s.t.Fatal(err)
	}
	return func() {
		s.t.Helper()
		s.Stop()
		if err := replace(); err != nil {
			s.t.Fatal(err)
		}
		s.Restart()
	}
}

// PgBouncer runs PgBouncer in transaction mode until t ends, and returns a
// connection string that leads through it to an empty schema.
func (s *Server) PgBouncer(t testing.TB) string {
	t.Helper()
	binary, err := exec.LookPath("pgbouncer")
	if err != nil {
		binary, err = exec.LookPath("/usr/sbin/pgbouncer")
	}
	if err != nil {
		daemon.Missing(t, "PgBouncer is not installed; run apt-get install pgbouncer: %v", err)
	}
	_, schema, _ := strings.Cut(s.URL(), "search_path=")
	bouncer, url, err := s.server.StartPgBouncer(s.ctx, binary, schema)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(bouncer.Kill)
	err = bouncer.Await(t.Context(), func(ctx context.Context) bool {
		conn, err := pgx.Connect(ctx, url)
		return err == nil && conn.Close(ctx) == nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return url
}

// Restart starts the server again after Stop or Kill, keeping its data.
func (s *Server) Restart() {
	s.t.Helper()
	if err := s.server.Start(s.ctx); err != nil {
		s.t.Fatal(err)
	}
}

// Kill simulates a crash and waits for the server to exit.
func (s *Server) Kill() { s.server.End(os.Kill) }

// Stop shuts the server down, dropping its connections, and waits for it to exit.
func (s *Server) Stop() { s.server.End(os.Interrupt) }

// URL creates an empty schema and returns a connection string for it.
func (s *Server) URL() string {
	s.t.Helper()
	s.count++
	name := fmt.Sprint("part", s.count)
	s.Exec(s.server.Place(), "CREATE SCHEMA "+name)
	return s.server.Place() + " search_path=" + name
}

// Exec connects to url and runs the statements.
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
