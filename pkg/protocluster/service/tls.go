package service

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"flag"
	"fmt"
	"log/slog"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/exposure"
	"github.com/protocluster/workshop/pkg/protocluster/remote/certificates"
)

// tlsConfig holds the TLS flags.
type tlsConfig struct {
	cert, key, authorities string // file names
	serverName             string

	logger *slog.Logger // logs certificate reloads; may be nil
}

func (c *tlsConfig) flags(flags *flag.FlagSet) {
	flags.StringVar(&c.cert, "tls-cert", "", "PEM `file` with this node's certificate and its intermediates, reloaded "+
		"when it changes; enables mutual TLS between nodes")
	flags.StringVar(&c.key, "tls-key", "", "PEM `file` with the private key for -tls-cert")
	flags.StringVar(&c.authorities, "tls-ca", "", "PEM `file` of the CAs that issue certificates to the cluster's nodes, "+
		"reloaded when it changes")
	flags.StringVar(&c.serverName, "tls-server-name", "", "`name` shared by the certificates of all members (default: "+
		"each certificate must match its member's host)")
}

// load returns the TLS configuration, or nil if no TLS flag is set.
func (c *tlsConfig) load() (*tls.Config, error) {
	if c.cert+c.key+c.authorities+c.serverName == "" {
		return nil, nil // TLS is disabled
	}
	var errs []error
	for _, file := range []struct{ flag, name, what string }{
		{"-tls-cert", c.cert, "a certificate"}, {"-tls-key", c.key, "a private key"},
		{"-tls-ca", c.authorities, "trusted CAs"},
	} {
		if file.name == "" {
			errs = append(errs, fmt.Errorf("member: TLS requires %s; add %s", file.what, file.flag))
		}
	}
	if len(errs) > 0 {
		return nil, errors.Join(errs...)
	}
	config, err := certificates.Files{
		Certificate: c.cert, Key: c.key, Authorities: c.authorities, ServerName: c.serverName, Logger: c.logger,
	}.Load()
	if err != nil {
		return nil, fmt.Errorf("member: -tls-cert, -tls-key and -tls-ca: %w", err)
	}
	return config, nil
}

// clientConfig returns the TLS configuration for dialing the member at address, or nil if TLS
// is disabled.
//
// A member's certificate names the host by which other nodes reach it, not the loopback
// address. For a loopback address, which only this machine can serve, it therefore
// accepts any certificate issued by a trusted CA.
func (c *tlsConfig) clientConfig(address string) (*tls.Config, error) {
	config, err := c.load()
	if config == nil || err != nil {
		return nil, err
	}
	if config.ServerName == "" && exposure.IsLoopback(address) {
		config.InsecureSkipVerify = true
		config.VerifyConnection = func(s tls.ConnectionState) error { return verifyChain(s, config.RootCAs) }
	}
	return config, nil
}

// verifyChain verifies the peer's certificate chain without checking the host name.
func verifyChain(s tls.ConnectionState, authorities *x509.CertPool) error {
	intermediates := x509.NewCertPool()
	for _, c := range s.PeerCertificates[1:] {
		intermediates.AddCert(c)
	}
	_, err := s.PeerCertificates[0].Verify(x509.VerifyOptions{Roots: authorities, Intermediates: intermediates})
	return err
}
