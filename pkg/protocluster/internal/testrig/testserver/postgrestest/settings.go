//go:build integration

package postgrestest

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/protocluster/workshop/internal/ports"
)

// An Opener opens a store that lasts until t ends. The function that it returns saves a change, and
// fails t unless that succeeds within a few attempts.
type Opener func(t *testing.T, url string) (save func(), err error)

// TestSettings tests the connection settings that docs/databases.md names, and the rotation of their
// files. It changes the working directory and the environment.
func TestSettings(t *testing.T, open Opener) {
	t.Helper()
	reserved := ports.Reserve(t, 2)
	t.Setenv("PGPORT", fmt.Sprint(reserved[0]))
	t.Setenv("HOME", t.TempDir()) // pgx looks there for default files
	t.Chdir(t.TempDir())
	s := &suite{
		Server: Start(t, "fsync = off", "max_connections = 200", "listen_addresses = '127.0.0.1'"),
		open:   open, deadPort: reserved[1],
		initial: login{password: "first", server: newIdentity(t, "old"), client: newIdentity(t, "old")},
		rotated: login{password: "second", server: newIdentity(t, "new"), client: newIdentity(t, "new")},
	}
	s.Exec(s.URL(), "CREATE ROLE app LOGIN SUPERUSER; CREATE ROLE guest LOGIN SUPERUSER")
	t.Run("login", s.logins)
	t.Run("rotation", s.rotations)
	t.Run("failover", s.failover)
}

type suite struct {
	*Server

	open             Opener
	deadPort         int
	initial, rotated login
}

// A login is what the server presents, and what it requires of the role app.
type login struct {
	password       string
	server, client identity
}

const (
	clientFiles = " sslcert=client.crt sslkey=client.key"
	verified    = " user=app passfile=pgpass sslmode=verify-full sslrootcert=root.crt"
)

func (s *suite) logins(t *testing.T) {
	s.reset(t)
	write(t, "other.crt", s.rotated.server.certificate)
	write(t, "services", "[shop]\nsslcert=client.crt\nsslkey=client.key\n")
	const unknownAuthority = "unknown authority"
	rows := []struct {
		name, settings string
		plaintext      bool
		wantErr        string
	}{
		{name: "disable", settings: "sslmode=disable", plaintext: true},
		{name: "allow", settings: "sslmode=allow", plaintext: true},
		{name: "allow, with a client certificate", settings: "sslmode=allow user=app password=first" + clientFiles},
		{name: "prefer", settings: "sslmode=prefer user=app password=first" + clientFiles},
		{name: "require", settings: "sslmode=require"},
		{name: "require, with another authority", settings: "sslmode=require sslrootcert=other.crt", wantErr: unknownAuthority},
		{name: "verify-ca, with another name", settings: verified + clientFiles + " sslmode=verify-ca host=localhost password=first"},
		{name: "verify-ca, with another authority", settings: "sslmode=verify-ca sslrootcert=other.crt", wantErr: unknownAuthority},
		{name: "verify-full", settings: verified + clientFiles},
		{name: "verify-full, with another name", settings: verified + clientFiles + " host=localhost", wantErr: "match localhost"},
		{name: "verify-full, with another authority", settings: verified + " sslrootcert=other.crt", wantErr: unknownAuthority},
		{name: "no client certificate", settings: verified, wantErr: "requires a valid client certificate"},
		{name: "no password file", settings: verified + clientFiles + " passfile=missing", wantErr: "password authentication failed"},
		{name: "a service file", settings: verified + " servicefile=services service=shop"},
		{
			name:     "a dead first host",
			settings: verified + clientFiles + fmt.Sprintf(" host=127.0.0.1,127.0.0.1 port=%d,%s", s.deadPort, os.Getenv("PGPORT")),
		},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			url, schema := s.address(row.settings)
			t.Parallel()
			save, err := s.open(t, url)
			if (err != nil) != (row.wantErr != "") || !strings.Contains(fmt.Sprint(err), row.wantErr) {
				t.Fatalf("open(%q) = %v, want error %q", url, err, row.wantErr)
			}
			if err != nil {
				return
			}
			save()
			admin := &Server{t: t, ctx: t.Context(), server: s.server} // it must fail this subtest
			admin.Exec(s.server.Place(), fmt.Sprintf(`DO $$ BEGIN
				ASSERT EXISTS (SELECT FROM %[1]s.grain_state), 'the schema of search_path is empty';
				ASSERT (SELECT bool_and(ssl <> %[2]t) FROM pg_stat_ssl JOIN pg_stat_activity USING (pid)
					WHERE application_name = '%[1]s'), 'a session has the wrong encryption';
			END $$`, schema, row.plaintext))
		})
	}
}

// A step replaces a file. The store must then log in again.
type step struct {
	file, content string // empty content removes the file
	accept        *login // nil leaves the server as it is
	midway        bool   // the certificate and the key don't match, so no login works until a later step
}

func (s *suite) rotations(t *testing.T) {
	old, next := s.initial, s.rotated
	pair := []step{
		{file: "client.crt", content: next.client.certificate, midway: true},
		{file: "client.key", content: next.client.key, accept: &login{old.password, old.server, next.client}},
	}
	rows := []struct {
		name, settings string
		env            map[string]string
		asURL          bool
		steps          []step
	}{
		{name: "each file of a URL", settings: clientFiles, asURL: true, steps: []step{
			{file: "client.crt", content: half(next.client.certificate), midway: true},
			pair[0],
			pair[1],
			{file: "root.crt", content: half(old.server.certificate)},
			{file: "root.crt", content: old.server.certificate + next.server.certificate},
			{file: "root.crt", accept: &login{old.password, next.server, next.client}},
			{file: "root.crt", content: next.server.certificate},
			{file: "pgpass", content: half(passwordLine(next))},
			{file: "pgpass", content: passwordLine(next), accept: &next},
			{file: "pgpass"},
		}},
		{name: "a pair in key=value form", settings: clientFiles, steps: pair},
		{name: "a pair in the environment", env: map[string]string{"PGSSLCERT": "client.crt", "PGSSLKEY": "client.key"}, steps: pair},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			s.reset(t)
			for name, value := range row.env {
				t.Setenv(name, value)
			}
			url, _ := s.address(verified + row.settings)
			if row.asURL {
				url = "postgres://?" + strings.Join(strings.Fields(url), "&")
			}
			s.rotate(t, url, row.steps)
		})
	}
}

func (s *suite) rotate(t *testing.T, url string, steps []step) {
	t.Helper()
	save := s.mustOpen(t, url)
	for i, step := range steps {
		t.Logf("step %d changes %s", i+1, step.file)
		write(t, step.file, step.content)
		if step.accept != nil {
			s.accept(t, *step.accept)
		}
		// The first save may use a login that was under way during the change, and a later step may need the store to have seen it.
		for range 2 {
			s.endSessions()
			if !step.midway {
				save()
			}
		}
	}
}

// endSessions ends the sessions of the role app, and waits until they are gone.
func (s *suite) endSessions() {
	s.Exec(s.server.Place(), `DO $$
		DECLARE ended int[] := ARRAY(SELECT pid FROM pg_stat_activity WHERE usename = 'app');
		BEGIN
			PERFORM pg_terminate_backend(pid) FROM unnest(ended) AS pid;
			WHILE EXISTS (SELECT FROM pg_stat_activity WHERE pid = ANY (ended)) LOOP
				PERFORM pg_sleep(0.005), pg_stat_clear_snapshot();
			END LOOP;
		END $$`)
}

// failover promotes the second host. Only that one asks for the certificate, because the first is a socket.
func (s *suite) failover(t *testing.T) {
	s.Set("listen_addresses", "")
	s.reset(t)
	standby, _ := s.StartStandby()
	standby.Set("listen_addresses", "127.0.0.1")
	standby.Stop()
	standby.Restart()
	url, _ := s.address(verified + clientFiles + " target_session_attrs=read-write host=" + s.server.Host() + ",127.0.0.1")
	write(t, "pgpass", "*:*:*:app:"+s.initial.password)
	save := s.mustOpen(t, url)
	s.Stop()
	standby.Promote()
	save()
}

// mustOpen opens a store and saves a change.
func (s *suite) mustOpen(t *testing.T, url string) (save func()) {
	t.Helper()
	save, err := s.open(t, url)
	if err != nil {
		t.Fatal(err)
	}
	save()
	return save
}

// address returns a connection string for an empty schema, whose name is also the application_name.
func (s *suite) address(settings string) (url, schema string) {
	_, schema, _ = strings.Cut(s.URL(), "search_path=")
	return fmt.Sprintf("host=127.0.0.1 user=guest dbname=postgres search_path=%[1]s application_name=%[1]s %s", schema, settings), schema
}

// reset gives the server and the client's files the initial login.
func (s *suite) reset(t *testing.T) {
	t.Helper()
	s.accept(t, s.initial)
	write(t, "pgpass", passwordLine(s.initial))
	write(t, "root.crt", s.initial.server.certificate)
	write(t, "client.crt", s.initial.client.certificate)
	write(t, "client.key", s.initial.client.key)
}

// accept restarts the server so that app needs both the password and the certificate of l over TCP. The role guest needs neither.
func (s *suite) accept(t *testing.T, l login) {
	t.Helper()
	//nolint:dupword // the columns of pg_hba.conf
	const rules = `local all all trust
		local replication all trust
		host all guest 127.0.0.1/32 trust
		hostssl all app 127.0.0.1/32 scram-sha-256 clientcert=verify-full`
	err := errors.Join(s.server.WriteFile("pg_hba.conf", []byte(rules)), s.server.WriteFile("clients.crt", []byte(l.client.certificate)))
	if err != nil {
		t.Fatal(err)
	}
	s.Exec(s.server.Place(), "ALTER ROLE app PASSWORD '"+l.password+"'")
	s.Set("ssl_ca_file", "clients.crt")
	s.ServeTLS([]byte(l.server.certificate), []byte(l.server.key))
	s.Stop() // a reload takes effect at an unknown time
	s.Restart()
}

func passwordLine(l login) string { return "127.0.0.1:*:postgres:app:" + l.password + "\n" }

func half(content string) string { return content[:len(content)/2] }

// write replaces a file, or removes it if content is empty.
func write(t *testing.T, name, content string) {
	t.Helper()
	err := os.RemoveAll(name)
	if err == nil && content != "" {
		err = os.WriteFile(name, []byte(content), 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
}
