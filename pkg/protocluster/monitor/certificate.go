package monitor

import (
	"crypto/tls"
	"crypto/x509"
	"errors"

	"github.com/prometheus/client_golang/prometheus"
)

// expiry returns a gauge for the expiry time of the node's certificate. The value is 0 if
// there is no certificate.
func expiry(secure *tls.Config) prometheus.Collector {
	return prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "member_certificate_expiry_timestamp_seconds",
		Help: "Expiry time of the member's TLS certificate, in seconds since the Unix epoch.",
	}, func() float64 {
		cert, err := currentCertificate(secure)
		if err != nil {
			return 0
		}
		return float64(cert.NotAfter.Unix())
	})
}

// currentCertificate returns the certificate that the node presents to its peers.
func currentCertificate(secure *tls.Config) (*x509.Certificate, error) {
	var cert *tls.Certificate
	if secure.GetCertificate != nil {
		var err error
		if cert, err = secure.GetCertificate(&tls.ClientHelloInfo{}); err != nil {
			return nil, err
		}
	}
	if cert == nil && len(secure.Certificates) > 0 {
		cert = &secure.Certificates[0]
	}
	switch {
	case cert == nil || len(cert.Certificate) == 0:
		return nil, errors.New("monitor: no certificate configured")
	case cert.Leaf != nil:
		return cert.Leaf, nil
	}
	return x509.ParseCertificate(cert.Certificate[0])
}
