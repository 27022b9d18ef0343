// Package certificates has what remote.WithTLS takes from files, and reads them again when
// they are renewed.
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

// Files are the files, as PEM, from which a node has what remote.WithTLS takes.
type Files struct {
	Certificate string // that the node shows, followed by its intermediates
	Key         string // of the certificate
	Authorities string // certificates of those whom it trusts
	// ServerName is what the certificates of all members are for; "" means that each is
	// for the host of its member's address.
	ServerName string
	// Logger is told when there is another certificate, or one that cannot be read; nil:
	// nobody is.
	Logger *slog.Logger
}

// Load reads the files. Certificate and Key are read again for the next connection once
// they have changed, so they can be renewed while the node runs: until both go together,
// the pair before goes on. Authorities are read once.
func (f Files) Load() (*tls.Config, error) {
	pair := &keypair{cert: f.Certificate, key: f.Key, logger: f.Logger}
	if f.Logger == nil {
		pair.logger = slog.New(slog.DiscardHandler)
	}
	var faults []error
	if _, err := pair.load(); err != nil {
		faults = append(faults, fmt.Errorf("certificates: the one to show, and its key: %w", err))
	}
	trusted, err := textfile.CertPool(f.Authorities)
	if err != nil {
		faults = append(faults, fmt.Errorf("certificates: authorities to trust: %w", err))
	}
	if len(faults) > 0 {
		return nil, errors.Join(faults...)
	}
	return &tls.Config{
		MinVersion: tls.VersionTLS13, RootCAs: trusted, ServerName: f.ServerName,
		GetCertificate:       func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return pair.load() },
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return pair.load() },
	}, nil
}

// keypair is a certificate and its key, in files that may be replaced at any time.
type keypair struct {
	cert, key string
	logger    *slog.Logger

	mu     sync.Mutex
	loaded *tls.Certificate // guarded by mu, as are all below
	stamps [2]time.Time     // of the files that it is from
	faulty *[2]time.Time    // of those that could not be read last; nil: they could
}

// load returns the certificate, read anew if a file has changed. While the files do not
// go together, as between the writes of one and the other, the one before goes on.
func (k *keypair) load() (*tls.Certificate, error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	stamps := [2]time.Time{stamp(k.cert), stamp(k.key)}
	if k.loaded != nil && stamps == k.stamps {
		k.faulty = nil
		return k.loaded, nil
	}
	cert, err := textfile.KeyPair(k.cert, k.key)
	switch {
	case err == nil && k.loaded != nil:
		k.logger.Info("certificates: another certificate from now on", "until", cert.Leaf.NotAfter)
	case err != nil && k.loaded != nil:
		if k.faulty == nil || *k.faulty != stamps {
			k.faulty = &stamps
			k.logger.Warn("certificates: the new one cannot be read; the one before goes on", "until", k.loaded.Leaf.NotAfter, "error", err)
		}
		return k.loaded, nil
	case err != nil:
		return nil, err
	}
	k.stamps, k.loaded, k.faulty = stamps, &cert, nil
	return k.loaded, nil
}

// stamp is when a file was written last; zero if it is not there.
func stamp(file string) time.Time {
	info, err := os.Stat(file)
	if err != nil {
		return time.Time{}
	}
	return info.ModTime()
}
