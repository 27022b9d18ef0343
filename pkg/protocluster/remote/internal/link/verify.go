package link

import (
	"bytes"
	"cmp"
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

// Verify checks that the caller of the gRPC call in ctx really is the node at host. It is called when a peer claims an address. Without
// TLS, there is no proof, and any claim is accepted.
//
// The TLS handshake has only shown that the caller has some trusted certificate. Verify also requires that this node would accept that
// certificate when dialing host. So it must name host, and it must be valid for a server, which keeps the holder of a client-only
// certificate from posing as a member. Config.ClientCertificates waives the second requirement.
func (e *Endpoint) Verify(ctx context.Context, host string) error {
	caller, ok := grpcpeer.FromContext(ctx)
	if !ok {
		return errors.New("the context does not belong to a gRPC call")
	}
	config := e.config.TLS
	if config == nil {
		return nil
	}

	info, ok := caller.AuthInfo.(credentials.TLSInfo)
	if !ok || len(info.State.PeerCertificates) == 0 {
		return errors.New("no certificate was presented")
	}

	name := cmp.Or(config.ServerName, host) // with a ServerName, all nodes have that name in their certificates
	if err := info.State.PeerCertificates[0].VerifyHostname(name); err != nil {
		return err
	}
	if err := verifyServer(config, info.State); err != nil && !e.config.ClientCertificates {
		return fmt.Errorf("a member's certificate must be valid for both server and client authentication: %w", err)
	}
	return nil
}

// verifyServer checks that the certificate of an accepted connection's peer is valid for a server too. An open connection must keep
// working, so it ignores that a certificate has expired, or an authority has been removed, since the handshake.
func verifyServer(c *tls.Config, state tls.ConnectionState) error {
	opts := x509.VerifyOptions{Roots: serverAuthorities(c, state), Intermediates: x509.NewCertPool(), CurrentTime: time.Now()}
	if c.Time != nil {
		opts.CurrentTime = c.Time()
	}
	for _, cert := range state.PeerCertificates[1:] {
		opts.Intermediates.AddCert(cert)
	}

	// If a certificate has expired, verify the chain as of the last moment at which it was valid.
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

// serverAuthorities returns the certificate authorities against which verifyServer checks.
func serverAuthorities(c *tls.Config, state tls.ConnectionState) *x509.CertPool {
	files := renewal.FilesOf(c) // non-nil if the authorities come from files, which may change while the node runs
	switch {
	case files == nil:
		return c.RootCAs
	case c.ClientCAs != nil: // the handshake has used those, so it says nothing about the authorities for servers
		return files.Authorities()
	}

	// The handshake has used the authorities for servers that were in the files at its time. Trust the ones that it has found there.
	roots := x509.NewCertPool()
	for _, chain := range state.VerifiedChains {
		roots.AddCert(chain[len(chain)-1])
	}
	return roots
}

// AcceptsClientCertificates computes Config.ClientCertificates for a listening node with the configuration c.
//
// Normally a node has one certificate for both dialing and serving. But if this one may dial with another certificate than it serves
// with, or does not verify servers at all, its peers are presumably set up in the same way. Their certificates for dialing may then be
// valid only for clients, and Verify has to accept that.
func AcceptsClientCertificates(c *tls.Config) bool {
	switch {
	case c.InsecureSkipVerify, len(c.Certificates) > 1:
		return true
	case c.GetClientCertificate == nil:
		// If both are set, it dials with the fixed certificate, and may serve with the one from the callback.
		return len(c.Certificates) > 0 && c.GetCertificate != nil
	}

	var forServing *tls.Certificate
	if len(c.Certificates) > 0 {
		forServing = &c.Certificates[0]
	} else if c.GetCertificate != nil {
		forServing = certificateFrom(c.GetCertificate)
	}
	forDialing := certificateFrom(c.GetClientCertificate)

	bothKnown := forServing != nil && forDialing != nil && len(forServing.Certificate) > 0 && len(forDialing.Certificate) > 0
	return !bothKnown || !bytes.Equal(forServing.Certificate[0], forDialing.Certificate[0])
}

// certificateFrom calls one of the certificate callbacks of a tls.Config outside a handshake, with an empty argument. It returns nil if
// the callback has no certificate for that, or panics.
func certificateFrom[Info any](get func(*Info) (*tls.Certificate, error)) *tls.Certificate {
	defer func() { _ = recover() }()
	cert, _ := get(new(Info))
	return cert
}
