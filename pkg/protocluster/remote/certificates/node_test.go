package certificates_test

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
	"github.com/protocluster/workshop/pkg/protocluster/remote/certificates"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// A node answers strings at the name echo, and has its files in a directory of its own.
type node struct {
	t       *testing.T
	host    string
	network *testkit.Network
	files   certificates.Files
	log     bytes.Buffer
	config  *tls.Config
	system  *actor.System
}

func newNode(t *testing.T, network *testkit.Network, host string, ca *authority) *node {
	t.Helper()
	n := &node{t: t, host: host, network: network, files: ca.files(t.TempDir(), host, time.Hour)}
	n.files.Logger = slog.New(slog.NewTextHandler(&n.log, nil))
	return n
}

// renew replaces the node's certificate with one from ca, which edit may change before it is signed.
func (n *node) renew(ca *authority, edit func(*x509.Certificate)) {
	trusted, err := os.ReadFile(n.files.Authorities)
	require.NoError(n.t, err)
	issuer := *ca
	issuer.edit = edit
	issuer.files(filepath.Dir(n.files.Certificate), n.host, time.Hour)
	require.NoError(n.t, os.WriteFile(n.files.Authorities, trusted, 0o600))
}

func (n *node) trust(cas ...*authority) {
	var text []byte
	for _, ca := range cas {
		text = append(text, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: ca.cert.Raw})...)
	}
	require.NoError(n.t, os.WriteFile(n.files.Authorities, text, 0o600))
}

func (n *node) start(client bool) (err error) {
	n.config, err = n.files.Load()
	require.NoError(n.t, err)
	n.system = actor.NewSystem(actor.WithLogger(slog.New(slog.DiscardHandler)))
	_, err = n.system.SpawnNamed(actor.PropsFromFunc(func(ctx actor.Context) {
		if m, ok := ctx.Message().(string); ok {
			ctx.Respond(m)
		}
	}), "echo")
	require.NoError(n.t, err)

	config := remote.Configure(n.host, 0, remote.WithNetwork(n.network.Host(n.host)), remote.WithTLS(n.config))
	config.Client = client
	r := remote.New(n.system, config)
	n.t.Cleanup(func() {
		assert.NoError(n.t, r.Stop(context.Background()))
		assert.NoError(n.t, n.system.Shutdown(context.Background()))
	})
	return r.Start(n.t.Context())
}

func (n *node) call(other *node) error {
	ctx, cancel := context.WithTimeout(n.t.Context(), time.Second)
	defer cancel()
	_, err := actor.Ask[string](ctx, n.system, actor.NewPID(other.system.Address(), "echo"), "hello")
	return err
}

func (n *node) shown() *tls.Certificate {
	cert, err := n.config.GetCertificate(nil)
	require.NoError(n.t, err)
	return cert
}

// flaws lists the ways in which a member's certificate can be unusable.
var flaws = []struct {
	name        string
	edit        func(*x509.Certificate)
	otherCA     bool
	suitsClient bool
}{
	{name: "another CA", otherCA: true},
	{name: "expired", edit: func(c *x509.Certificate) { c.NotAfter = time.Now().Add(-time.Minute) }},
	{name: "not yet valid", edit: func(c *x509.Certificate) { c.NotBefore = time.Now().Add(time.Minute) }},
	{name: "no clientAuth", edit: func(c *x509.Certificate) { c.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth} }},
	{name: "no serverAuth", suitsClient: true,
		edit: func(c *x509.Certificate) { c.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth} }},
	{name: "another host", suitsClient: true, edit: func(c *x509.Certificate) { c.DNSNames = []string{"other"} }},
}

func TestNode_ChecksItsOwnCertificate(t *testing.T) {
	for _, flaw := range flaws {
		for role, client := range map[string]bool{"member": false, "client": true} {
			t.Run(flaw.name+", "+role, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					ca, network := newAuthority(t), testkit.NewNetwork()
					running, starting := newNode(t, network, "a", ca), newNode(t, network, "b", ca)
					require.NoError(t, running.start(client))
					first := running.shown()
					if flaw.otherCA {
						ca = newAuthority(t)
					}
					running.renew(ca, flaw.edit)
					starting.renew(ca, flaw.edit)

					if client && flaw.suitsClient {
						require.NoError(t, starting.start(client))
						assert.NotSame(t, first, running.shown())
						return
					}
					require.ErrorContains(t, starting.start(client), "would reject this node's certificate")
					assert.Same(t, first, running.shown())
					assert.Same(t, first, running.shown())
					assert.Equal(t, 1, strings.Count(running.log.String(), "would reject this node's certificate"))
				})
			})
		}
	}
}

func TestNode_ChecksItsServerName(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ca := newAuthority(t)
		n := newNode(t, testkit.NewNetwork(), "a", ca)
		n.files.ServerName = "members"
		require.ErrorContains(t, n.start(false), "use one that names members")

		n = newNode(t, n.network, "b", ca)
		n.files.ServerName = "members"
		n.renew(ca, func(c *x509.Certificate) { c.DNSNames = []string{"members"} })
		require.NoError(t, n.start(false))
	})
}

// The issuer's clock is ahead.
func TestNode_UsesARenewalOnceItIsValid(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ca := newAuthority(t)
		n := newNode(t, testkit.NewNetwork(), "a", ca)
		require.NoError(t, n.start(false))
		first := n.shown()

		n.renew(ca, func(c *x509.Certificate) { c.NotBefore = time.Now().Add(time.Minute) })
		assert.Same(t, first, n.shown())
		testkit.Advance(2 * time.Minute)
		assert.NotSame(t, first, n.shown())
	})
}

// After each step, a node that has taken it and one that is a step behind can connect in both directions.
func TestNode_ChangesItsCAWithoutARestart(t *testing.T) {
	for done := range 3 {
		synctest.Test(t, func(t *testing.T) {
			old, next, network := newAuthority(t), newAuthority(t), testkit.NewNetwork()
			steps := []func(*node){
				func(n *node) { n.trust(old, next) },
				func(n *node) { n.renew(next, nil) },
				func(n *node) { n.trust(next) },
			}
			after := func(host string, count int) *node {
				n := newNode(t, network, host, old)
				require.NoError(t, n.start(false))
				for _, step := range steps[:count] {
					step(n)
				}
				return n
			}

			ahead := after("a", done+1)
			require.NoError(t, ahead.call(after("b", done)))
			require.NoError(t, after("c", done).call(ahead))
			if last := done == len(steps)-1; last {
				require.Error(t, after("d", 1).call(ahead), "the old CA is still trusted")
			}
		})
	}
}
