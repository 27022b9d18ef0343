package remote_test

import (
	"crypto/tls"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/remote"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

func TestStop_EndsUnfinishedHandshakes(t *testing.T) {
	for name, row := range map[string]struct {
		secure      bool
		certificate time.Duration // the lifetime of the peer's certificate; 0 if the peer sends nothing
	}{
		"silent in plaintext": {},
		"silent before TLS":   {secure: true},
		"silent after TLS":    {secure: true, certificate: time.Hour},
		"rejected":            {secure: true, certificate: -time.Hour},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, n *testkit.Network) {
				ca := newAuthority(t)
				config := on(n, "b")
				if row.secure {
					config = config.With(remote.WithTLS(ca.tls("b", time.Hour)))
				}
				b := start(t, config)

				for range 2 {
					conn, err := n.Host("a").Dial(t.Context(), b.Address())
					require.NoError(t, err)
					t.Cleanup(func() { _ = conn.Close() })
					if row.certificate != 0 {
						peer := ca.tls("a", row.certificate)
						peer.ServerName = "b"
						peer.NextProtos = []string{"h2"}
						require.NoError(t, tls.Client(conn, peer).HandshakeContext(t.Context()))
					}
					testkit.Advance(10 * time.Millisecond)
				}

				began := time.Now()
				assert.NoError(t, b.Stop(t.Context()))
				assert.Zero(t, time.Since(began))
			})
		})
	}
}
