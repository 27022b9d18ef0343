//go:build integration && (linux || darwin)

package service

import (
	"bytes"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"net"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/testserver/postgrestest"
)

// newAuthority returns a certificate for 127.0.0.1 that is its own authority, and its key.
func newAuthority(t *testing.T, name string) (certificate, key []byte) {
	t.Helper()
	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	require.NoError(t, err)
	template := &x509.Certificate{
		Subject: pkix.Name{CommonName: name}, IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)},
		NotAfter: time.Now().Add(time.Hour), IsCA: true, BasicConstraintsValid: true,
	}
	certificate, err = x509.CreateCertificate(rand.Reader, template, template, &private.PublicKey, private)
	require.NoError(t, err)
	key, err = x509.MarshalPKCS8PrivateKey(private)
	require.NoError(t, err)
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate}), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})
}

// Two members use a password file, and the third a function. All replace their connections every second.
func TestRotatedCredentials(t *testing.T) {
	_, port, err := net.SplitHostPort(unusedAddress(t))
	require.NoError(t, err)
	t.Setenv("PGPORT", port)
	server := postgrestest.Start(t, "fsync = off", "listen_addresses = '127.0.0.1'")
	admin, dir := server.URL(), t.TempDir()
	server.Exec(admin, "CREATE ROLE app LOGIN")
	server.Exec(admin, "CREATE DATABASE app OWNER app")
	server.RequirePassword("app")
	write := func(name string, data []byte) {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), data, 0o600))
	}
	setPassword := func(password string) {
		server.Exec(admin, "ALTER ROLE app PASSWORD '"+password+"'")
		server.Exec(admin, "SELECT pg_sleep(0.5)") // the secret takes time to reach the members
		write("pgpass", []byte("*:*:*:app:"+password+"\n"))
		write("token", []byte(password))
	}
	oldAuthority, key := newAuthority(t, "old")
	server.ServeTLS(oldAuthority, key)
	write("root.crt", oldAuthority)
	setPassword("first")

	const store = "MEMBER_STORE=postgres://app@127.0.0.1/app?sslmode=verify-full&sslrootcert=root.crt&pool_max_conn_lifetime=1s"
	copies := []serviceCopy{
		startCopy(t, dir, store+"&passfile=pgpass"), startCopy(t, dir, store, "PGPASSFILE=pgpass"), startCopy(t, dir, store, tokenVariable+"=token"),
	}
	for i, c := range copies {
		c.wantCount(t, i+1)
	}
	var added atomic.Int64
	var callers sync.WaitGroup
	loaded, stop := context.WithCancel(t.Context())
	defer callers.Wait()
	defer stop()
	for _, c := range copies {
		callers.Go(func() {
			for range time.Tick(5 * time.Millisecond) {
				if loaded.Err() != nil || !assert.NoError(t, fetch(t.Context(), "http://"+c.api+"/add", new(bytes.Buffer))) {
					return
				}
				added.Add(1)
			}
		})
	}

	setPassword("second")
	awaitNewLogins(t, admin, len(copies))
	authority, key := newAuthority(t, "new")
	write("root.crt", slices.Concat(oldAuthority, authority))
	server.ServeTLS(authority, key)
	awaitNewLogins(t, admin, len(copies))
	write("root.crt", authority)
	awaitNewLogins(t, admin, len(copies))

	stop()
	callers.Wait()
	copies[0].wantCount(t, len(copies)+int(added.Load())+1)
}

// awaitNewLogins waits until each member has replaced its connection for membership, and no connection that is in use is older.
func awaitNewLogins(t *testing.T, admin string, members int) {
	t.Helper()
	conn, err := pgx.Connect(t.Context(), admin)
	require.NoError(t, err)
	defer conn.Close(t.Context())
	since := time.Now()
	require.EventuallyWithT(t, func(c *assert.CollectT) {
		var views, old int
		require.NoError(c, conn.QueryRow(t.Context(), `SELECT count(*) FILTER (WHERE backend_start > $1 AND query LIKE '%grain_view%'),
				count(*) FILTER (WHERE backend_start < $1 AND query_start > now() - interval '1s')
			FROM pg_stat_activity WHERE usename = 'app'`, since).Scan(&views, &old))
		assert.Equal(c, members, views)
		assert.Zero(c, old)
	}, promptly, 100*time.Millisecond)
}
