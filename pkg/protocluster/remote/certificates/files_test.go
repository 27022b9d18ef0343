package certificates_test

import (
	"bytes"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"log/slog"
	"math/big"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
	"github.com/protocluster/workshop/pkg/protocluster/remote/certificates"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// authority is a test CA.
type authority struct {
	t    testing.TB
	cert *x509.Certificate
	key  *ecdsa.PrivateKey
	edit func(*x509.Certificate) // changes a certificate before it is signed; may be nil
}

func newAuthority(t testing.TB) *authority {
	t.Helper()
	a := &authority{t: t}
	a.cert, a.key = a.sign(&x509.Certificate{IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign}, time.Hour)
	return a
}

func (a *authority) sign(template *x509.Certificate, valid time.Duration) (*x509.Certificate, *ecdsa.PrivateKey) {
	a.t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	require.NoError(a.t, err)
	template.SerialNumber = big.NewInt(1)
	template.NotBefore, template.NotAfter = time.Now().Add(-time.Hour), time.Now().Add(valid)
	if a.edit != nil {
		a.edit(template)
	}
	parent, signer := a.cert, a.key
	if parent == nil {
		parent, signer = template, key
	}
	raw, err := x509.CreateCertificate(rand.Reader, template, parent, &key.PublicKey, signer)
	require.NoError(a.t, err)
	cert, err := x509.ParseCertificate(raw)
	require.NoError(a.t, err)
	return cert, key
}

// files writes a certificate for host, its key and the CA certificate to a directory.
func (a *authority) files(folder, host string, valid time.Duration) certificates.Files {
	a.t.Helper()
	write := func(name, kind string, raw []byte) string {
		file := filepath.Join(folder, name)
		require.NoError(a.t, os.WriteFile(file, pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: raw}), 0o600))
		return file
	}
	cert, key := a.sign(&x509.Certificate{DNSNames: []string{host}, KeyUsage: x509.KeyUsageDigitalSignature,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}}, valid)
	raw, err := x509.MarshalPKCS8PrivateKey(key)
	require.NoError(a.t, err)
	return certificates.Files{Certificate: write("cert.pem", "CERTIFICATE", cert.Raw), Key: write("key.pem", "PRIVATE KEY", raw),
		Authorities: write("ca.pem", "CERTIFICATE", a.cert.Raw)}
}

// The previous pair stays in use until both the certificate and the key have been
// replaced.
func TestFiles_RenewedWhileTheNodeRuns(t *testing.T) {
	ca, folder := newAuthority(t), t.TempDir()
	files := ca.files(folder, "m1", time.Hour)
	var log bytes.Buffer
	files.Logger = slog.New(slog.NewTextHandler(&log, nil))
	config, err := files.Load()
	require.NoError(t, err)
	shown := func() *tls.Certificate {
		server, err := config.GetCertificate(nil)
		require.NoError(t, err)
		client, err := config.GetClientCertificate(nil)
		require.NoError(t, err)
		assert.Same(t, server, client)
		return server
	}
	first := shown()
	later := time.Now().Add(time.Minute) // file timestamps may be too coarse to differ
	require.NoError(t, os.WriteFile(files.Certificate, []byte("half of it"), 0o600))
	require.NoError(t, os.Chtimes(files.Certificate, later, later))
	for range 3 {
		assert.Same(t, first, shown())
	}
	assert.Equal(t, 1, bytes.Count(log.Bytes(), []byte("keeping the previous one")), "%s", log.String())
	ca.files(folder, "m1", 2*time.Hour)
	assert.NotEqual(t, first.Leaf.NotAfter, shown().Leaf.NotAfter)
	assert.Contains(t, log.String(), "loaded a new certificate")
}

// Missing files are logged once each time they disappear.
func TestFiles_Missing(t *testing.T) {
	folder, log := t.TempDir(), new(bytes.Buffer)
	files := newAuthority(t).files(folder, "m1", time.Hour)
	files.Logger = slog.New(slog.NewTextHandler(log, nil))
	config, err := files.Load()
	require.NoError(t, err)
	move := func(from, to string) {
		for _, file := range []string{files.Certificate, files.Key} {
			require.NoError(t, os.Rename(file+from, file+to))
		}
	}
	for times := range 2 {
		move("", ".away")
		for range 3 {
			_, err := config.GetCertificate(nil)
			require.NoError(t, err)
		}
		assert.Equal(t, 1+times, bytes.Count(log.Bytes(), []byte("keeping the previous one")), "%s", log.String())
		move(".away", "")
		_, err := config.GetCertificate(nil)
		require.NoError(t, err)
	}
}

// A failed load is retried even if the modification times are unchanged, since the cause
// may have been a missing permission.
func TestFiles_ReadableLater(t *testing.T) {
	ca, folder := newAuthority(t), t.TempDir()
	files := ca.files(folder, "m1", time.Hour)
	config, err := files.Load()
	require.NoError(t, err)
	first, err := config.GetCertificate(nil)
	require.NoError(t, err)
	ca.files(folder, "m1", 2*time.Hour)
	later := time.Now().Add(time.Minute)
	require.NoError(t, os.Chtimes(files.Key, later, later))
	away := filepath.Join(folder, "away")
	require.NoError(t, os.Rename(files.Certificate, away))
	require.NoError(t, os.Mkdir(files.Certificate, 0o700)) // a directory is unreadable too
	info, err := os.Stat(away)
	require.NoError(t, err)
	require.NoError(t, os.Chtimes(files.Certificate, info.ModTime(), info.ModTime()))
	still, err := config.GetCertificate(nil)
	require.NoError(t, err)
	assert.Same(t, first, still)
	require.NoError(t, os.Remove(files.Certificate))
	require.NoError(t, os.Rename(away, files.Certificate))
	next, err := config.GetCertificate(nil)
	require.NoError(t, err)
	assert.NotEqual(t, first.Leaf.NotAfter, next.Leaf.NotAfter)
}

// Two nodes connect using certificates from files.
func TestFiles_NodesConnect(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ca, network := newAuthority(t), testkit.NewNetwork()
		node := func(host string) *actor.System {
			config, err := ca.files(t.TempDir(), host, time.Hour).Load()
			require.NoError(t, err)
			system := actor.NewSystem()
			r := remote.New(system, remote.Configure(host, 0, remote.WithNetwork(network.Host(host)), remote.WithTLS(config)))
			require.NoError(t, r.Start(t.Context()))
			t.Cleanup(func() {
				assert.NoError(t, r.Stop(context.Background()))
				assert.NoError(t, system.Shutdown(context.Background()))
			})
			return system
		}
		a, b := node("a"), node("b")
		echo, err := b.SpawnNamed(actor.PropsFromFunc(func(ctx actor.Context) {
			if m, ok := ctx.Message().(string); ok {
				ctx.Respond(m)
			}
		}), "echo")
		require.NoError(t, err)
		reply, err := actor.Ask[string](t.Context(), a, actor.NewPID(b.Address(), echo.ID), "hello")
		require.NoError(t, err)
		assert.Equal(t, "hello", reply)
	})
}

func TestFiles_Errors(t *testing.T) {
	_, err := certificates.Files{Certificate: "/nowhere/c", Key: "/nowhere/k", Authorities: "/nowhere/a"}.Load()
	require.ErrorContains(t, err, "/nowhere/c")
	require.ErrorContains(t, err, "/nowhere/a")
	files := newAuthority(t).files(t.TempDir(), "a", time.Hour)
	files.Authorities = files.Key
	_, err = files.Load()
	require.ErrorContains(t, err, "contains no PEM certificate")
}

func TestFiles_ByteOrderMark(t *testing.T) {
	first, second := newAuthority(t), newAuthority(t)
	files := first.files(t.TempDir(), "m1", time.Hour)
	for _, name := range []string{files.Certificate, files.Key, files.Authorities} {
		text, err := os.ReadFile(name)
		require.NoError(t, err)
		if name == files.Authorities {
			text = append(text, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: second.cert.Raw})...)
		}
		require.NoError(t, os.WriteFile(name, append([]byte("\ufeff"), text...), 0o600))
	}
	config, err := files.Load()
	require.NoError(t, err)
	want := x509.NewCertPool()
	want.AddCert(first.cert)
	want.AddCert(second.cert)
	assert.True(t, config.RootCAs.Equal(want), "both CAs of the bundle must be trusted")
}
