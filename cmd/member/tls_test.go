package main

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"io"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/remote/certificates"
)

// authority is a test CA that writes its certificates to a temporary directory.
type authority struct {
	t    testing.TB
	dir  string
	cert *x509.Certificate
	key  *ecdsa.PrivateKey
}

func newAuthority(t testing.TB) *authority {
	t.Helper()
	a := &authority{t: t, dir: t.TempDir()}
	a.cert, a.key = a.sign(&x509.Certificate{IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign}, time.Hour)
	a.write("ca.pem", "CERTIFICATE", a.cert.Raw)
	return a
}

func (a *authority) sign(template *x509.Certificate, valid time.Duration) (*x509.Certificate, *ecdsa.PrivateKey) {
	a.t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	require.NoError(a.t, err)
	template.SerialNumber, template.Subject = big.NewInt(time.Now().UnixNano()), pkix.Name{CommonName: "test"}
	template.NotBefore, template.NotAfter = time.Now().Add(-time.Minute), time.Now().Add(valid)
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

func (a *authority) write(name, kind string, raw []byte) {
	a.t.Helper()
	require.NoError(a.t, os.WriteFile(a.file(name), pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: raw}), 0o600))
}

func (a *authority) file(name string) string { return filepath.Join(a.dir, name) }

// issue writes a certificate for host with the given lifetime, and its key.
func (a *authority) issue(host string, valid time.Duration) {
	a.t.Helper()
	template := &x509.Certificate{DNSNames: []string{host}, KeyUsage: x509.KeyUsageDigitalSignature,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}}
	if ip := net.ParseIP(host); ip != nil {
		template.DNSNames, template.IPAddresses = nil, []net.IP{ip}
	}
	cert, key := a.sign(template, valid)
	raw, err := x509.MarshalPKCS8PrivateKey(key)
	require.NoError(a.t, err)
	a.write("cert.pem", "CERTIFICATE", cert.Raw)
	a.write("key.pem", "PRIVATE KEY", raw)
}

func (a *authority) flags() []string {
	return []string{"-tls-cert", a.file("cert.pem"), "-tls-key", a.file("key.pem"), "-tls-ca", a.file("ca.pem")}
}

// probeMember probes a member, as -probe does.
func probeMember(ctx context.Context, t *testing.T, target string, flags ...string) error {
	t.Helper()
	return run(ctx, append([]string{"-probe", target}, flags...), io.Discard)
}

// Members and probes authenticate with certificates, and a running member picks up a
// renewed one.
func TestRun_MutualTLS(t *testing.T) {
	ca, at := newAuthority(t), free(t, 4)
	ca.issue("members.test", time.Hour)
	flags := append(ca.flags(), "-tls-server-name", "members.test")
	startMember(t, append(flags, "-name", "m1", "-address", at[0], "-bind", at[1])...)
	startMember(t, append(flags, "-name", "m2", "-address", at[2], "-bind", at[3], "-seeds", at[1])...)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	pace := time.NewTicker(50 * time.Millisecond)
	defer pace.Stop()
	for probeMember(ctx, t, at[2], flags...) != nil && ctx.Err() == nil {
		<-pace.C
	}
	require.NoError(t, probeMember(ctx, t, at[0], ca.flags()...), "the host name should not be checked on loopback")
	require.Error(t, probeMember(ctx, t, at[0]), "without a certificate")
	otherCA := newAuthority(t)
	otherCA.issue("members.test", time.Hour)
	require.Error(t, probeMember(ctx, t, at[0], otherCA.flags()...), "with a certificate from another CA")

	ca.issue("members.test", 30*time.Hour)
	presented := presentedCertificate(ctx, t, at[0], ca)
	assert.Greater(t, time.Until(presented.NotAfter), 20*time.Hour, "the member still presents the old certificate")
}

// presentedCertificate returns the certificate that the member at address presents.
func presentedCertificate(ctx context.Context, t *testing.T, address string, ca *authority) *x509.Certificate {
	t.Helper()
	config, err := certificates.Files{Certificate: ca.file("cert.pem"), Key: ca.file("key.pem"), Authorities: ca.file("ca.pem"), ServerName: "members.test"}.Load()
	require.NoError(t, err)
	config.NextProtos = []string{"h2"}
	conn, err := (&tls.Dialer{Config: config}).DialContext(ctx, "tcp", address)
	require.NoError(t, err)
	defer conn.Close()
	return conn.(*tls.Conn).ConnectionState().PeerCertificates[0]
}

func TestConfig_InvalidTLSAndHTTPFlags(t *testing.T) {
	ca := newAuthority(t)
	ca.issue("m1", time.Hour)
	rows := []struct {
		name string
		args []string
		want []string
	}{
		{"only a certificate", ca.flags()[:2], []string{"add -tls-key", "add -tls-ca"}},
		{"only a server name", []string{"-tls-server-name", "x"}, []string{"add -tls-cert", "add -tls-key", "add -tls-ca"}},
		{"missing files", []string{"-tls-cert", "/nowhere/c", "-tls-key", "/nowhere/k", "-tls-ca", "/nowhere/a"}, []string{"/nowhere/c", "/nowhere/a"}},
		{"key as the CA file", append(ca.flags()[:4:4], "-tls-ca", ca.file("key.pem")), []string{"contains no PEM certificate"}},
		{"pprof without http", []string{"-pprof"}, []string{"add -http 127.0.0.1:9090"}},
		{"port without a colon", []string{"-http", "9090"}, []string{"use host:port, such as :9090"}},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			err := run(t.Context(), row.args, io.Discard)
			for _, want := range row.want {
				require.ErrorContains(t, err, want)
			}
		})
	}
}
