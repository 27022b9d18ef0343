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

// serverTLS returns the gRPC credentials of the node's listener. If c is nil, connections are plaintext. Otherwise they use mutual TLS 1.3,
// so every peer must present a certificate.
//
// gRPC's TLS credentials are wrapped twice: renewingCreds picks up renewed certificate authorities, and alertingCreds makes sure that both
// nodes learn why a handshake has failed.
func serverTLS(c *tls.Config, warnings *warningLog) credentials.TransportCredentials {
	if c == nil {
		return plaintextCreds{insecure.NewCredentials(), warnings}
	}
	return alertingCreds{renewingCreds{credentials.NewTLS(c), renewal.Follow(c)}, warnings}
}

// clientTLS returns the gRPC credentials with which the node dials. If c is nil, connections are plaintext.
func clientTLS(c *tls.Config) credentials.TransportCredentials {
	if c == nil {
		return insecure.NewCredentials()
	}
	c = c.Clone()
	c.MinVersion = max(c.MinVersion, tls.VersionTLS13)

	// A node is both a server and a client, but crypto/tls calls GetCertificate only for a server. If that is the only source of a
	// certificate, use it for dialing too.
	if getCertificate := c.GetCertificate; getCertificate != nil && len(c.Certificates) == 0 && c.GetClientCertificate == nil {
		c.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			cert, err := getCertificate(&tls.ClientHelloInfo{})
			if err == nil && cert == nil { // crypto/tls does not handle a nil certificate
				err = errors.New("GetCertificate returned no certificate for an empty server name; set GetClientCertificate too")
			}
			return cert, err
		}
	}
	return renewingCreds{credentials.NewTLS(c), renewal.Follow(c)}
}

// renewingCreds are credentials that get the current TLS configuration for each handshake, because the trusted certificate authorities may
// change while the node runs.
type renewingCreds struct {
	credentials.TransportCredentials
	current func() *tls.Config // returns a copy of the configuration, which the caller may modify
}

func (r renewingCreds) ServerHandshake(conn net.Conn) (net.Conn, credentials.AuthInfo, error) {
	c := r.current()
	c.MinVersion = max(c.MinVersion, tls.VersionTLS13)
	c.ClientAuth = tls.RequireAndVerifyClientCert
	if c.ClientCAs == nil {
		c.ClientCAs = c.RootCAs
	}
	return credentials.NewTLS(c).ServerHandshake(conn)
}

func (r renewingCreds) ClientHandshake(ctx context.Context, authority string, conn net.Conn) (net.Conn, credentials.AuthInfo, error) {
	return credentials.NewTLS(r.current()).ClientHandshake(ctx, authority, conn)
}

// alertingCreds are server credentials that log a failed handshake, and let the rejected peer read the TLS alert that gives the reason.
// gRPC's credentials would close the connection at once. If it has unread data, that resets it, and the peer sees only the reset.
type alertingCreds struct {
	credentials.TransportCredentials
	warnings *warningLog
}

// alertTime is how long a rejected peer has to read the TLS alert.
const alertTime = time.Second

func (a alertingCreds) ServerHandshake(conn net.Conn) (net.Conn, credentials.AuthInfo, error) {
	secure, info, err := a.TransportCredentials.ServerHandshake(noCloseConn{conn})
	if err == nil {
		return layeredConn{secure, conn}, info, nil
	}
	a.warnings.logHandshakeError(conn, err)

	// Keep reading until the peer has seen the alert and hangs up. A peer that doesn't speak TLS has no alert to wait for.
	if _, isPlaintext := errors.AsType[tls.RecordHeaderError](err); !isPlaintext {
		_ = conn.SetDeadline(time.Now().Add(alertTime))
		_, _ = io.Copy(io.Discard, conn)
	}
	return nil, nil, errors.Join(err, conn.Close())
}

// A noCloseConn is a connection that ignores Close, so that it outlives a failed handshake.
type noCloseConn struct{ net.Conn }

// A layeredConn is a TLS connection on top of a noCloseConn. Closing it also closes the real connection.
type layeredConn struct {
	net.Conn
	underlying net.Conn
}

func (noCloseConn) Close() error { return nil }

func (c layeredConn) Close() error { return errors.Join(c.Conn.Close(), c.underlying.Close()) }
