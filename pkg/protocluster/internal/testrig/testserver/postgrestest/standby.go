package postgrestest

import (
	"errors"
	"fmt"
)

// StartStandby starts a synchronous standby of s. It also returns a connection string for an empty schema
// that leads to the first of the two servers that accepts writes.
func (s *Server) StartStandby() (standby *Server, url string) {
	s.t.Helper()
	server, err := s.server.NewStandby(s.ctx)
	if err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(func() { _ = server.Remove() })
	standby = &Server{t: s.t, ctx: s.ctx, server: server}
	standby.Restart()
	s.Set("synchronous_standby_names", "*")
	return standby, fmt.Sprintf("%s host=%s,%s target_session_attrs=read-write", s.URL(), s.server.Host(), server.Host())
}

// Promote makes a standby a primary, and waits until it accepts writes.
func (s *Server) Promote() {
	s.t.Helper()
	s.Exec(s.server.Place(), "SELECT pg_promote()")
}

// Set changes a setting for all sessions, including the open ones.
func (s *Server) Set(name, value string) {
	s.t.Helper()
	admin := s.server.Place() + " default_transaction_read_only=off"
	s.Exec(admin, fmt.Sprintf("ALTER SYSTEM SET %s = '%s'", name, value))
	s.Exec(admin, "SELECT pg_reload_conf()")
	s.Exec(admin, "CHECKPOINT") // waits for the process that enables synchronous commits
}

// Freeze makes the server silent until the test ends, as if its machine had lost power.
func (s *Server) Freeze() {
	s.t.Helper()
	thaw, err := s.server.Freeze(s.ctx)
	if errors.Is(err, errors.ErrUnsupported) {
		s.t.Skip(err)
	} else if err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(thaw)
}

// RequirePassword makes the server ask role for its password, also over TCP. Other roles need none, and must use the socket.
func (s *Server) RequirePassword(role string) {
	s.t.Helper()
	s.Exec(s.server.Place(), fmt.Sprintf(`DO $$ BEGIN EXECUTE format($copy$COPY (VALUES ('local all %[1]s scram-sha-256'),
		('host all %[1]s 127.0.0.1/32 scram-sha-256'), ('local %[2]s %[2]s trust')) TO %%L$copy$, current_setting('hba_file')); END $$`,
		role, "all"))
	s.Stop()
	s.Restart()
}

// ServeTLS makes new connections over TCP use the given certificate and key, which are in PEM format.
func (s *Server) ServeTLS(certificate, key []byte) {
	s.t.Helper()
	if err := errors.Join(s.server.WriteFile("server.crt", certificate), s.server.WriteFile("server.key", key)); err != nil {
		s.t.Fatal(err)
	}
	s.Set("ssl", "on")
}
