package link

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"time"

	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/renewal"
)

// alertTime is how long a rejected peer has to read the TLS alert.
const alertTime = time.Second

// serverTLS returns the listener's credentials. With TLS, every peer must present a
// certificate.
func serverTLS(c *tls.Config, warnings *warningLog) credentials.TransportCredentials {
	if c == nil {
		return plaintextCreds{insecure.NewCredentials(), warnings}
	}
	return alertingCreds{renewingCreds{credentials.NewTLS(c), renewal.Follow(c)}, warnings}
}

// renewingCreds is credentials that use the current configuration for each handshake.
type renewingCreds struct {
	credentials.TransportCredentials
	current func() *tls.Config // returns a copy
}

func (r renewingCreds) ServerHandshake(conn net.Conn) (net.Conn, credentials.AuthInfo, error) {
	c := r.current()
	c.MinVersion, c.ClientAuth = max(c.MinVersion, tls.VersionTLS13), tls.RequireAndVerifyClientCert
	if c.ClientCAs == nil {
		c.ClientCAs = c.RootCAs
	}
	return credentials.NewTLS(c).ServerHandshake(conn)
}

func (r renewingCreds) ClientHandshake(ctx context.Context, authority string, conn net.Conn) (net.Conn, credentials.AuthInfo, error) {
	return credentials.NewTLS(r.current()).ClientHandshake(ctx, authority, conn)
}

// alertingCreds is credentials that let a rejected peer read the TLS alert. Closing the
// connection immediately, with unread data, would reset it and lose the alert.
type alertingCreds struct {
	credentials.TransportCredentials
	warnings *warningLog
}

func (a alertingCreds) ServerHandshake(conn net.Conn) (net.Conn, credentials.AuthInfo, error) {
	secure, info, err := a.TransportCredentials.ServerHandshake(noCloseConn{conn})
	if err == nil {
		return layeredConn{secure, conn}, info, nil
	}
	a.warnings.logHandshakeError(conn, err)
	if _, plaintext := errors.AsType[tls.RecordHeaderError](err); !plaintext {
		_ = conn.SetDeadline(time.Now().Add(alertTime))
		_, _ = io.Copy(io.Discard, conn)
	}
	return nil, nil, errors.Join(err, conn.Close())
}

// noCloseConn is a connection that ignores Close. layeredConn is one that also closes
// the underlying one.
type (
	noCloseConn struct{ net.Conn }
	layeredConn struct {
		net.Conn
		under net.Conn
	}
)

func (noCloseConn) Close() error { return nil }

func (c layeredConn) Close() error { return errors.Join(c.Conn.Close(), c.under.Close()) }

func clientTLS(c *tls.Config) credentials.TransportCredentials {
	if c == nil {
		return insecure.NewCredentials()
	}
	c = c.Clone()
	c.MinVersion = max(c.MinVersion, tls.VersionTLS13)
	if show := c.GetCertificate; show != nil && len(c.Certificates) == 0 && c.GetClientCertificate == nil {
		c.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			cert, err := show(&tls.ClientHelloInfo{})
			if err == nil && cert == nil { // crypto/tls does not handle a nil certificate
				err = errors.New("GetCertificate returned no certificate for an empty server name; set GetClientCertificate too")
			}
			return cert, err
		}
	}
	return renewingCreds{credentials.NewTLS(c), renewal.Follow(c)}
}
