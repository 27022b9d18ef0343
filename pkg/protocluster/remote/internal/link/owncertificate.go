package link

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"fmt"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/renewal"
)

// CheckOwnCertificate returns an error if the node's peers would reject its certificate, assuming that they trust the same CAs.
// host is the host in the node's address, and "" for a client. A certificate from package certificates is also checked whenever
// it is renewed. A certificate that depends on the handshake is not checked.
func (e *Endpoint) CheckOwnCertificate(host string) error {
	if e.config.TLS == nil || e.config.ClientCertificates {
		return nil
	}
	c := renewal.Follow(e.config.TLS)()
	check := func(cert *tls.Certificate, authorities *x509.CertPool) error {
		return checkAsPeer(c, cert, authorities, host)
	}
	if cert := clientCertificate(c); cert != nil && len(cert.Certificate) > 0 {
		if err := check(cert, c.RootCAs); err != nil {
			return err
		}
	}

	if files := renewal.FilesOf(e.config.TLS); files != nil {
		files.Require(check)
	}
	return nil
}

// clientCertificate returns the certificate that c presents to a server, or nil if only a handshake can tell.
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

// checkAsPeer verifies cert as a peer would that has the configuration c and the given RootCAs.
func checkAsPeer(c *tls.Config, cert *tls.Certificate, authorities *x509.CertPool, host string) error {
	chain := make([]*x509.Certificate, len(cert.Certificate))
	opts := x509.VerifyOptions{Intermediates: x509.NewCertPool()}
	for i, der := range cert.Certificate {
		var err error
		if chain[i], err = x509.ParseCertificate(der); err != nil {
			return fmt.Errorf("this node's certificate is malformed: %w", err)
		}
		opts.Intermediates.AddCert(chain[i])
	}
	if c.Time != nil {
		opts.CurrentTime = c.Time()
	}

	const chainAdvice = "comes from one of the trusted CAs, and is followed in its file by any intermediates"
	opts.Roots, opts.KeyUsages = cmp.Or(c.ClientCAs, authorities), []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}
	if _, err := chain[0].Verify(opts); err != nil {
		return fmt.Errorf("other nodes would reject this node's certificate: %w; use one that is valid now, allows clientAuth, %s",
			err, chainAdvice)
	}
	if host == "" {
		return nil
	}

	opts.Roots, opts.KeyUsages = authorities, []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}
	opts.DNSName = cmp.Or(c.ServerName, host)
	if _, err := chain[0].Verify(opts); err != nil {
		return fmt.Errorf("other nodes would reject this node's certificate: %w; use one that names %s, allows serverAuth, %s",
			err, opts.DNSName, chainAdvice)
	}
	return nil
}
