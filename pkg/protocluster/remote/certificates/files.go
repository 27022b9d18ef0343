package certificates

import (
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"sync"
	"time"

	"github.com/protocluster/workshop/internal/textfile"
)

// Files names the PEM files that make up a node's TLS configuration.
type Files struct {
	Certificate string // the node's certificate, followed by any intermediates
	Key         string // the certificate's private key
	Authorities string // the certificates of the trusted CAs
	// ServerName is a name that the certificates of all members share. If it is empty,
	// each certificate must be valid for the host in its member's address.
	ServerName string
	// Logger reports certificate reloads and reload failures. If it is nil, nothing is
	// logged.
	Logger *slog.Logger
}

// Load reads the files and returns a TLS 1.3 configuration. When Certificate or Key
// changes, the next connection reloads both, so they can be renewed while the node runs.
// The previous pair stays in use until the new files match. Authorities is read only
// once.
func (f Files) Load() (*tls.Config, error) {
	pair := &keypair{cert: f.Certificate, key: f.Key, logger: f.Logger}
	if f.Logger == nil {
		pair.logger = slog.New(slog.DiscardHandler)
	}
	var errs []error
	if _, err := pair.load(); err != nil {
		errs = append(errs, fmt.Errorf("certificates: load certificate and key: %w", err))
	}
	trusted, err := textfile.CertPool(f.Authorities)
	if err != nil {
		errs = append(errs, fmt.Errorf("certificates: load trusted CAs: %w", err))
	}
	if len(errs) > 0 {
		return nil, errors.Join(errs...)
	}
	return &tls.Config{
		MinVersion: tls.VersionTLS13, RootCAs: trusted, ServerName: f.ServerName,
		GetCertificate:       func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return pair.load() },
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return pair.load() },
	}, nil
}

// keypair is a certificate and key whose files may be replaced at any time.
type keypair struct {
	cert, key string
	logger    *slog.Logger

	mu     sync.Mutex
	loaded *tls.Certificate // mu guards this and the following fields
	stamps [2]time.Time     // modification times of the loaded files
	failed *[2]time.Time    // modification times at the last failed load, or nil
}

// load returns the certificate, reloading it if either file has changed. If the files do
// not match, for example because only one has been replaced so far, it returns the
// previous certificate.
func (k *keypair) load() (*tls.Certificate, error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	stamps := [2]time.Time{stamp(k.cert), stamp(k.key)}
	if k.loaded != nil && stamps == k.stamps {
		k.failed = nil
		return k.loaded, nil
	}
	cert, err := textfile.KeyPair(k.cert, k.key)
	switch {
	case err == nil && k.loaded != nil:
		k.logger.Info("certificates: loaded a new certificate", "until", cert.Leaf.NotAfter)
	case err != nil && k.loaded != nil:
		if k.failed == nil || *k.failed != stamps {
			k.failed = &stamps
			k.logger.Warn("certificates: failed to load the new certificate; "+
				"keeping the previous one", "until", k.loaded.Leaf.NotAfter, "error", err)
		}
		return k.loaded, nil
	case err != nil:
		return nil, err
	}
	k.stamps, k.loaded, k.failed = stamps, &cert, nil
	return k.loaded, nil
}

// stamp returns the modification time of file, or zero if it does not exist.
func stamp(file string) time.Time {
	info, err := os.Stat(file)
	if err != nil {
		return time.Time{}
	}
	return info.ModTime()
}
