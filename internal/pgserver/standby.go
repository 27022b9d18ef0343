package pgserver

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
)

// NewStandby creates a streaming standby of the running server, but does not start it. The caller
// must call its Remove method when finished.
func (s *Server) NewStandby(ctx context.Context) (*Server, error) {
	dir, err := os.MkdirTemp("", "pg")
	if err != nil {
		return nil, err
	}
	standby := &Server{dir: dir, binary: s.binary}
	if err = chown(dir); err == nil {
		err = s.copyTo(ctx, standby.data(), "--write-recovery-conf")
	}
	if err != nil {
		return nil, errors.Join(err, standby.Remove())
	}
	return standby, nil
}

// copyTo copies the running server's data to dir.
func (s *Server) copyTo(ctx context.Context, dir string, flags ...string) error {
	flags = append(flags, "--dbname="+s.Place(), "--pgdata="+dir, "--checkpoint=fast", "--no-sync")
	if out, err := s.command(ctx, filepath.Join(filepath.Dir(s.binary), "pg_basebackup"), flags...).CombinedOutput(); err != nil {
		return fmt.Errorf("pg_basebackup: %w\n%s", err, out)
	}
	return nil
}

// Host returns the directory of the server's socket.
func (s *Server) Host() string { return s.dir }
