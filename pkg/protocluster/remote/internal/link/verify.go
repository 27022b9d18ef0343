package link

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"time"

	"google.golang.org/grpc/credentials"
	grpcpeer "google.golang.org/grpc/peer"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/renewal"
)

// Verify checks that the caller of the gRPC call in ctx presented a certificate that this
// node would accept when dialing host. A certificate that is valid only for client
// authentication does not qualify, whichever hosts it names, unless
// Config.ClientCertificates is set.
func (e *Endpoint) Verify(ctx context.Context, host string) error {
	conn, ok := grpcpeer.FromContext(ctx)
	if !ok {
		return errors.New("the context does not belong to a gRPC call")
	}
	c := e.config.TLS
	if c == nil {
		return nil
	}
	if c.ServerName != "" {
		host = c.ServerName
	}
	info, ok := conn.AuthInfo.(credentials.TLSInfo)
	if !ok || len(info.State.PeerCertificates) == 0 {
		return errors.New("no certificate was presented")
	}
	if err := info.State.PeerCertificates[0].VerifyHostname(host); err != nil {
		return err
	}
	if err := verifyServer(c, info.State); err != nil && !e.config.ClientCertificates {
		return fmt.Errorf("a member's certificate must be valid for both server and client authentication: %w", err)
	}
	return nil
}

// verifyServer checks that the peer's certificate is valid for server authentication. It
// ignores expiry and the removal of a CA since the handshake, so that open connections keep working.
func verifyServer(c *tls.Config, state tls.ConnectionState) error {
	opts := x509.VerifyOptions{Roots: serverAuthorities(c, state), Intermediates: x509.NewCertPool(), CurrentTime: time.Now()}
	if c.Time != nil {
		opts.CurrentTime = c.Time()
	}
	for _, cert := range state.PeerCertificates[1:] {
		opts.Intermediates.AddCert(cert)
	}
	for _, chain := range state.VerifiedChains {
		for _, cert := range chain {
			if cert.NotAfter.Before(opts.CurrentTime) {
				opts.CurrentTime = cert.NotAfter
			}
		}
	}
	_, err := state.PeerCertificates[0].Verify(opts)
	return err
}

// serverAuthorities returns the CAs that may have issued a server's certificate to the peer of an accepted connection.
func serverAuthorities(c *tls.Config, state tls.ConnectionState) *x509.CertPool {
	files := renewal.FilesOf(c)
	switch {
	case files == nil:
		return c.RootCAs
	case c.ClientCAs != nil:
		return files.Authorities()
	}

	roots := x509.NewCertPool() // the handshake has found them among the RootCAs of its time
	for _, chain := range state.VerifiedChains {
		roots.AddCert(chain[len(chain)-1])
	}
	return roots
}

// AcceptsClientCertificates reports whether a listening node configured with c accepts a
// client-only certificate as proof of an address. It must if it dials with one certificate
// and serves with another, or does not verify servers, because its peers presumably do the
// same.
func AcceptsClientCertificates(c *tls.Config) bool {
	switch {
	case c.InsecureSkipVerify, len(c.Certificates) > 1:
		return true
	case c.GetClientCertificate == nil:
		return len(c.Certificates) > 0 && c.GetCertificate != nil
	}
	var serves *tls.Certificate
	if len(c.Certificates) > 0 {
		serves = &c.Certificates[0]
	} else if c.GetCertificate != nil {
		serves = certificateFrom(c.GetCertificate)
	}
	dials := certificateFrom(c.GetClientCertificate)
	return serves == nil || dials == nil || len(serves.Certificate) == 0 || len(dials.Certificate) == 0 ||
		!bytes.Equal(serves.Certificate[0], dials.Certificate[0])
}

// certificateFrom calls a certificate callback outside a handshake. It returns nil if the callback
// needs a real handshake.
func certificateFrom[Info any](get func(*Info) (*tls.Certificate, error)) *tls.Certificate {
	defer func() { _ = recover() }()
	cert, _ := get(new(Info))
	return cert
}
