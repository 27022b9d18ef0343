package link

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"fmt"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/renewal"
)

// CheckOwnCertificate returns an error if other nodes would reject this node's TLS certificate. Package remote calls it at startup, so
// that a bad certificate fails on the node that has it, and not later in the logs of its peers. host is the host in the node's address,
// or "" for a client.
//
// It assumes that all nodes trust the same certificate authorities. It checks nothing if the certificate that a peer would see can't be
// known in advance, as when the node has several. If the certificate comes from files, the same check is applied to each renewal.
func (e *Endpoint) CheckOwnCertificate(host string) error {
	if e.config.TLS == nil || e.config.ClientCertificates {
		return nil
	}

	config := renewal.Follow(e.config.TLS)() // a copy with the authorities that are trusted now
	check := func(cert *tls.Certificate, authorities *x509.CertPool) error {
		return checkAsPeer(config, cert, authorities, host)
	}
	if cert := clientCertificate(config); cert != nil && len(cert.Certificate) > 0 {
		if err := check(cert, config.RootCAs); err != nil {
			return err
		}
	}

	if files := renewal.FilesOf(e.config.TLS); files != nil {
		files.Require(check)
	}
	return nil
}

// clientCertificate returns the certificate that a node with the configuration c presents when it dials, or nil if only a real
// handshake can tell.
func clientCertificate(c *tls.Config) *tls.Certificate {
	switch {
	case c.GetClientCertificate != nil:
		return certificateFrom(c.GetClientCertificate)
	case len(c.Certificates) == 1:
		return &c.Certificates[0]
	case len(c.Certificates) == 0 && c.GetCertificate != nil:
		return certificateFrom(c.GetCertificate)
	}
	return nil
}

// checkAsPeer verifies cert as a peer would that has the same config, and trusts the given authorities. A listening node needs its
// certificate in two roles: as a client when it dials, and as the server for host when it is dialed.
func checkAsPeer(config *tls.Config, cert *tls.Certificate, authorities *x509.CertPool, host string) error {
	chain := make([]*x509.Certificate, len(cert.Certificate)) // the node's own certificate comes first
	opts := x509.VerifyOptions{Intermediates: x509.NewCertPool()}
	for i, der := range cert.Certificate {
		parsed, err := x509.ParseCertificate(der)
		if err != nil {
			return fmt.Errorf("this node's certificate is malformed: %w", err)
		}
		chain[i] = parsed
		opts.Intermediates.AddCert(parsed)
	}
	if config.Time != nil {
		opts.CurrentTime = config.Time()
	}
	const chainAdvice = "comes from one of the trusted CAs, and is followed in its file by any intermediates"

	// Verify it as a client's certificate.
	opts.Roots = cmp.Or(config.ClientCAs, authorities)
	opts.KeyUsages = []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}
	if _, err := chain[0].Verify(opts); err != nil {
		return fmt.Errorf("other nodes would reject this node's certificate: %w; use one that is valid now, allows clientAuth, %s",
			err, chainAdvice)
	}
	if host == "" {
		return nil
	}

	// Verify it as a server's certificate.
	opts.Roots = authorities
	opts.KeyUsages = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}
	opts.DNSName = cmp.Or(config.ServerName, host)
	if _, err := chain[0].Verify(opts); err != nil {
		return fmt.Errorf("other nodes would reject this node's certificate: %w; use one that names %s, allows serverAuth, %s",
			err, opts.DNSName, chainAdvice)
	}
	return nil
}
