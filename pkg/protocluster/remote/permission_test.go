package remote_test

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// clientOnly returns a configuration whose certificate names host but is valid only for
// client authentication.
func (a *authority) clientOnly(host string) *tls.Config {
	cert, key := a.sign(&x509.Certificate{DNSNames: []string{host}, KeyUsage: x509.KeyUsageDigitalSignature,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}}, time.Hour)
	return &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{cert.Raw}, PrivateKey: key}}, RootCAs: a.pool}
}

func TestStop_RequiresMembership(t *testing.T) {
	for _, message := range []any{&actor.Stop{}, &actor.PoisonPill{}} {
		bubble(t, func(t *testing.T, n *testkit.Network) {
			member, outsider := start(t, on(n, "member")), start(t, on(n, "outsider"))
			b := start(t, on(n, "b", remote.Internal(hooks.Key{}).WithMembership(func(address string) bool { return address == member.Address() })))
			b.echo(t, "echo")

			_, err := outsider.ask(t, b.at("echo"), message, time.Second)
			require.ErrorIs(t, err, remote.ErrForbidden)
			assert.ErrorContains(t, err, "not a cluster member")
			got, err := outsider.ask(t, b.at("echo"), 1, time.Second)
			require.NoError(t, err, "ordinary requests need no membership")
			assert.Equal(t, 1, got)

			member.system.Send(b.at("echo"), message)
			testkit.Advance(time.Second)
			_, err = member.ask(t, b.at("echo"), 1, time.Second)
			assert.ErrorIs(t, err, actor.ErrNoActor)
		})
	}
}

func TestTLS_ClientOnlyCertificateCannotClaimAddress(t *testing.T) {
	bubble(t, func(t *testing.T, n *testkit.Network) {
		ca := newAuthority(t)
		b := start(t, on(n, "b", remote.WithTLS(ca.tls("b", time.Hour))))
		b.echo(t, "echo")

		_, err := start(t, on(n, "a", remote.WithTLS(unchecked(ca.clientOnly("a"))))).ask(t, b.at("echo"), 1, time.Second)
		assert.ErrorContains(t, err, "both server and client authentication")
		client := start(t, on(n, "a", remote.WithTLS(ca.clientOnly("a")), asClient))
		_, err = client.ask(t, b.at("echo"), 1, time.Second)
		assert.NoError(t, err, "the certificate is enough for a client")
	})
}

func TestTLS_SeparateClientCertificates(t *testing.T) {
	bubble(t, func(t *testing.T, n *testkit.Network) {
		ca := newAuthority(t)
		separate := func(host string) *remote.Config {
			c, client := ca.tls(host, time.Hour), ca.clientOnly(host)
			c.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &client.Certificates[0], nil }
			return on(n, host, remote.WithTLS(c))
		}
		b, log := startLogged(t, separate("b"))
		b.echo(t, "echo")
		_, err := start(t, separate("a")).ask(t, b.at("echo"), 1, time.Second)
		require.NoError(t, err)
		assert.Contains(t, log.String(), "cannot tell members from clients")
	})
}

func TestPermanentErrors(t *testing.T) {
	type unregistered struct{ N int }
	bubble(t, func(t *testing.T, n *testkit.Network) {
		a, b := start(t, on(n, "a")), start(t, on(n, "b", remote.WithMaxMessageBytes(64<<10)))
		b.echo(t, "echo")
		for name, message := range map[string]any{
			"too large for the sender":   strings.Repeat("x", 5<<20),
			"too large for the receiver": strings.Repeat("x", 1<<20),
			"unknown type":               unregistered{},
		} {
			_, err := a.ask(t, b.at("echo"), message, time.Second)
			assert.ErrorIs(t, err, actor.ErrPermanent, name)
			assert.ErrorIs(t, err, actor.ErrNotDelivered, name)
		}
		for _, to := range []*actor.PID{b.at("missing"), actor.NewPID("nowhere:1", "echo")} {
			_, err := a.ask(t, to, 1, time.Second)
			require.ErrorIs(t, err, actor.ErrNotDelivered)
			assert.NotErrorIs(t, err, actor.ErrPermanent)
		}

		invalid := fmt.Errorf("invalid: %w", actor.ErrPermanent)
		ask := replies(t, a, b, map[string]any{"rejected": &actor.RejectedError{Reason: invalid}, "executed": invalid})
		_, err := ask("rejected")
		assert.ErrorIs(t, err, actor.ErrPermanent, "a rejection keeps its class across nodes")
		_, err = ask("executed")
		require.Error(t, err)
		assert.NotErrorIs(t, err, actor.ErrPermanent, "an actor's own error means that the request was executed")
	})
}
