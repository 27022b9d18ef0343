// Package renewal connects a node to the files behind a TLS configuration from package certificates. A [tls.Config] can renew its
// certificate, but not its trusted CAs, and the files alone don't show what the node needs from a certificate.
package renewal

import (
	"crypto/tls"
	"crypto/x509"
	"net"
)

// A Check returns an error if a node can't use cert while its peers trust the given CAs.
type Check func(cert *tls.Certificate, authorities *x509.CertPool) error

// Files are the source of a configuration. The methods are safe for concurrent use.
type Files interface {
	// Authorities returns the CAs that are trusted now.
	Authorities() *x509.CertPool
	// Require makes the previous files stay in use whenever new ones fail check.
	Require(check Check)
}

// A query takes the place of a connection in a call of GetConfigForClient, which unlike a registry survives [tls.Config.Clone].
type query struct {
	net.Conn

	files Files
	first *x509.CertPool // the RootCAs with which the configuration was made
}

// Attach makes files the source of c and its clones. It has no effect on a handshake.
func Attach(c *tls.Config, files Files) {
	first := c.RootCAs
	c.GetConfigForClient = func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		if q, ok := hello.Conn.(*query); ok {
			q.files, q.first = files, first
		}
		return nil, nil //nolint:nilnil // this selects the configuration that is in use
	}
}

// FilesOf returns the source of c. It returns nil if c has none, or if the program has replaced its RootCAs.
func FilesOf(c *tls.Config) Files {
	if c.GetConfigForClient == nil {
		return nil
	}
	defer func() { _ = recover() }() // the program's own function may need a real handshake

	q := new(query)
	_, _ = c.GetConfigForClient(&tls.ClientHelloInfo{Conn: q})
	if q.first != c.RootCAs {
		return nil
	}
	return q.files
}

// Follow returns a function that returns a copy of c with the CAs that are trusted at the time of its call.
func Follow(c *tls.Config) func() *tls.Config {
	files := FilesOf(c)
	return func() *tls.Config {
		current := c.Clone()
		if files != nil {
			current.RootCAs = files.Authorities()
		}
		return current
	}
}
