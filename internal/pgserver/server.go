// Package pgserver runs a server of PostgreSQL for tests and benchmarks.
package pgserver

import (
	"bytes"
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
)

// Server is a server with its files in a temporary folder. It listens at a socket there, and
// at no port. Its methods are for one goroutine.
type Server struct {
	dir    string // short, as the path of a socket has to be
	binary string
	cmd    *exec.Cmd     // nil while it does not run
	output *bytes.Buffer // what it logs; read it after the process has ended
}

// New makes the files of an empty database for the server binary, which Start starts.
// Settings are lines as in postgresql.conf. Whoever calls it calls Remove at the end.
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
	if err := own(s.dir); err != nil {
		return err
	}
	init := s.command(ctx, filepath.Join(filepath.Dir(s.binary), "initdb"), "--pgdata="+s.data(), "--username=shop", "--auth=trust",
		"--encoding=UTF8", "--no-locale", "--no-sync", "--no-instructions")
	if out, err := init.CombinedOutput(); err != nil {
		return fmt.Errorf("initdb: %w\n%s", err, out)
	}
	settings = append([]string{"listen_addresses = ''", "unix_socket_directories = '" + s.dir + "'"}, settings...)
	return os.WriteFile(filepath.Join(s.data(), "postgresql.auto.conf"), []byte(strings.Join(settings, "\n")+"\n"), 0o600)
}

func (s *Server) data() string { return filepath.Join(s.dir, "data") }

// command runs as a user that PostgreSQL accepts, and in a folder that it may read.
func (s *Server) command(ctx context.Context, name string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(context.WithoutCancel(ctx), name, args...)
	cmd.Dir = s.dir
	cmd.SysProcAttr = ordinary()
	return cmd
}

// Start starts the server, also again after End, and returns once it answers: within a
// minute, or it is an error.
func (s *Server) Start(ctx context.Context) error {
	s.output = new(bytes.Buffer)
	s.cmd = s.command(ctx, s.binary, "-D", s.data())
	s.cmd.Stdout, s.cmd.Stderr = s.output, s.output
	if err := s.cmd.Start(); err != nil {
		s.cmd = nil
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	ticker := time.NewTicker(50 * time.Millisecond)
	defer ticker.Stop()
	for {
		conn, err := pgx.Connect(ctx, s.Place())
		if err == nil {
			return conn.Close(ctx)
		}
		select {
		case <-ticker.C:
		case <-ctx.Done():
			s.End(os.Kill)
			return fmt.Errorf("PostgreSQL does not start: %w\n%s", err, s.output)
		}
	}
}

// Place is where the database is, for those who connect.
func (s *Server) Place() string {
	return "host=" + s.dir + " user=shop dbname=postgres sslmode=disable"
}

// End ends the server by a signal, if it runs, and returns when it has ended: os.Interrupt
// breaks its connections, and os.Kill is as a crash.
func (s *Server) End(with os.Signal) {
	if s.cmd != nil {
		_ = s.cmd.Process.Signal(with) // it may be gone
		_ = s.cmd.Wait()               // it was told to
		s.cmd = nil
	}
}

// Remove ends the server, and removes its files.
func (s *Server) Remove() error {
	s.End(syscall.SIGQUIT) // at once, but after its own processes
	return os.RemoveAll(s.dir)
}
