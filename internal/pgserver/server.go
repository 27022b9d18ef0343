// Package pgserver runs a PostgreSQL server for tests and benchmarks.
package pgserver

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/protocluster/workshop/internal/process"
)

// A Server is a PostgreSQL server that keeps its files in a temporary directory and
// listens only on a Unix socket there. It is not safe for concurrent use.
type Server struct {
	dir     string // kept short because socket paths have a length limit
	binary  string
	process *process.Process // nil while the server is stopped
	backups int
}

// New initializes an empty database for the given server binary, but does not start it.
// Each setting is a line of postgresql.conf. The caller must call Remove when finished.
func New(ctx context.Context, binary string, settings ...string) (*Server, error) {
	dir, err := os.MkdirTemp("", "pg")
	if err != nil {
		return nil, err
	}
	s := &Server{dir: dir, binary: binary}
	if err := s.install(ctx, settings); err != nil {
		return nil, errors.Join(err, s.Remove())
	}
	return s, nil
}

func (s *Server) install(ctx context.Context, settings []string) error {
	if err := chown(s.dir); err != nil {
		return err
	}
	init := s.command(ctx, filepath.Join(filepath.Dir(s.binary), "initdb"), "--pgdata="+s.data(), "--username=shop", "--auth=trust",
		"--encoding=UTF8", "--no-locale", "--no-sync", "--no-instructions")
	if out, err := init.CombinedOutput(); err != nil {
		return fmt.Errorf("initdb: %w\n%s", err, out)
	}
	settings = append([]string{"listen_addresses = ''"}, settings...)
	return os.WriteFile(filepath.Join(s.data(), "postgresql.auto.conf"), []byte(strings.Join(settings, "\n")+"\n"), 0o600)
}

func (s *Server) data() string { return filepath.Join(s.dir, "data") }

// command returns a command that runs as an unprivileged user, in a directory that the
// user can read.
func (s *Server) command(ctx context.Context, name string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(context.WithoutCancel(ctx), name, args...)
	cmd.Dir = s.dir
	cmd.SysProcAttr = unprivileged()
	return cmd
}

// Start starts the server and waits up to a minute for it to accept connections. It may
// be called again after End.
func (s *Server) Start(ctx context.Context) error {
	var err error
	if s.process, err = process.Start(s.command(ctx, s.binary, "-D", s.data(), "-k", s.dir)); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	return s.process.Await(ctx, func(ctx context.Context) bool {
		conn, err := pgx.Connect(ctx, s.Place())
		return err == nil && conn.Close(ctx) == nil
	})
}

// WriteFile writes a file that only the server can read to its data directory.
func (s *Server) WriteFile(name string, data []byte) error {
	path := filepath.Join(s.data(), name)
	return errors.Join(os.WriteFile(path, data, 0o600), chown(path))
}

// SetStandby selects whether the next Start runs the server as a read-only standby.
func (s *Server) SetStandby(standby bool) error {
	signal := filepath.Join(s.data(), "standby.signal")
	if standby {
		return os.WriteFile(signal, nil, 0o644) //nolint:gosec // the server may run as another user
	}
	return os.Remove(signal)
}

// Backup copies the running server's data. The returned function replaces the data with that copy,
// as if a standby that had received nothing more were promoted. Call it at most once, while the
// server is stopped.
func (s *Server) Backup(ctx context.Context) (restore func() error, err error) {
	s.backups++
	dir := filepath.Join(s.dir, fmt.Sprint("backup", s.backups))
	if err := s.copyTo(ctx, dir); err != nil {
		return nil, err
	}
	return func() error { return errors.Join(os.RemoveAll(s.data()), os.Rename(dir, s.data())) }, nil
}

// StartPgBouncer runs binary in transaction mode in front of the server, and returns its
// process and connection string. Its sessions use the given schema.
func (s *Server) StartPgBouncer(ctx context.Context, binary, schema string) (p *process.Process, url string, err error) {
	config := filepath.Join(s.dir, "pgbouncer.ini")
	err = os.WriteFile(config, fmt.Appendf(nil, `[databases]
postgres = host=%[1]s user=shop connect_query='SET search_path = %[2]s'
[pgbouncer]
unix_socket_dir = %[1]s
listen_port = 6432
auth_type = any
pool_mode = transaction
default_pool_size = 2
server_login_retry = 0.2
`, s.dir, schema), 0o644) //nolint:gosec // PgBouncer may run as another user
	if err == nil {
		p, err = process.Start(s.command(ctx, binary, config))
	}
	return p, s.Place() + " port=6432", err
}

// Place returns the server's connection string.
func (s *Server) Place() string {
	return "host=" + s.dir + " user=shop dbname=postgres sslmode=disable"
}

// End signals the server, if it is running, and waits for it to exit. Use os.Interrupt
// for a fast shutdown that drops connections, or os.Kill to simulate a crash.
func (s *Server) End(with os.Signal) {
	if s.process != nil {
		_ = s.process.Signal(with) // it may have exited already
		_ = s.process.Wait()       // a nonzero exit status is expected
		s.process = nil
	}
}

// Remove stops the server and deletes its files.
func (s *Server) Remove() error {
	s.End(syscall.SIGQUIT) // immediate shutdown, including child processes
	return os.RemoveAll(s.dir)
}
