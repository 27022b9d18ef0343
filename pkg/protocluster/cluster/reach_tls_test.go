package cluster_test

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"math/big"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/internal/soak"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/disthash"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// issuer signs certificates.
type issuer struct {
	testing.TB
	cert *x509.Certificate
	key  *ecdsa.PrivateKey
}

// issue returns a certificate for host that is valid for the given duration. The first
// call creates the issuer's own CA certificate.
func (i *issuer) issue(host string, valid time.Duration) (raw []byte, key *ecdsa.PrivateKey) {
	i.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		i.Fatal(err)
	}
	template := &x509.Certificate{SerialNumber: big.NewInt(1), DNSNames: []string{host}, BasicConstraintsValid: true,
		IsCA: i.cert == nil, NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(valid)}
	if i.cert == nil {
		i.cert, i.key = template, key
	}
	if raw, err = x509.CreateCertificate(rand.Reader, template, i.cert, &key.PublicKey, i.key); err != nil {
		i.Fatal(err)
	}
	return raw, key
}

// secured enables TLS, giving each node a certificate with the specified lifetime.
func secured(t testing.TB, valid func(node int) time.Duration) testkit.ClusterOption {
	t.Helper()
	i := &issuer{TB: t}
	trusted := x509.NewCertPool()
	return testkit.WithConfig(func(node int, c *cluster.Config) *cluster.Config {
		if i.cert == nil {
			raw, _ := i.issue("the issuer", 24*time.Hour)
			i.cert, _ = x509.ParseCertificate(raw) // it was just created, so it parses
			trusted.AddCert(i.cert)
		}
		raw, key := i.issue("node.example", valid(node))
		d := *c
		d.Remote = c.Remote.With(remote.WithTLS(&tls.Config{
			Certificates: []tls.Certificate{{Certificate: [][]byte{raw}, PrivateKey: key}}, RootCAs: trusted, ServerName: "node.example",
			Time: func() time.Time { return time.Now().Add(min(2*valid(node), 0)) }, // otherwise a node with an expired one wouldn't start
		}))
		return &d
	})
}

// A member whose certificate has expired can neither make nor accept connections, so its
// identities move to other members.
func TestReach_OneCertificateExpires(t *testing.T) {
	if !soak.Long() {
		t.Skip("handshakes take seconds of CPU time")
	}
	for name, lookup := range map[string]cluster.IdentityLookup{"strict": partition.New(), "eventual": disthash.New()} {
		t.Run(name, func(t *testing.T) {
			l := newRecorder()
			valid := func(node int) time.Duration {
				if node == 2 {
					return 20 * time.Second
				}
				return time.Hour
			}
			testkit.Run(t, 3, func(t *testing.T, c *testkit.Cluster) {
				client := c.AddClient()
				requestAll(t, "a client", client, "user", time.Second)
				testkit.Advance(30 * time.Second)
				requestAll(t, "a client over its old connection", client, "user", time.Second)
				for _, i := range []int{0, 1, 3} {
					c.Network.Reset(hostOf(2), hostOf(i))
				}
				testkit.Advance(time.Millisecond)
				requestAll(t, "a client", client, "user", 3*time.Second)
				requestAll(t, "a member", c.Node(0), "user", time.Second)
				testkit.Advance(time.Minute)
				if hosts := c.Node(0).View().Hosts("user"); len(hosts) != 2 {
					t.Errorf("hosts = %v, want 2", hosts)
				}
			}, testkit.WithKinds(l.kind("user")), testkit.WithLookup(lookup), secured(t, valid))
		})
	}
}

// If all certificates have expired, only established connections work. No member steps
// aside, since no other member would be more reachable.
func TestReach_AllCertificatesExpire(t *testing.T) {
	if !soak.Long() {
		t.Skip("handshakes take seconds of CPU time")
	}
	for name, lookup := range map[string]cluster.IdentityLookup{"strict": partition.New(), "eventual": disthash.New()} {
		t.Run(name, func(t *testing.T) {
			l := newRecorder()
			valid := func(int) time.Duration { return 20 * time.Second }
			testkit.Run(t, 3, func(t *testing.T, c *testkit.Cluster) {
				for _, n := range c.Nodes() {
					requestAll(t, "a member", n, "user", time.Second)
				}
				testkit.Advance(30 * time.Second)
				before := c.Node(2).View()
				c.Network.Reset(hostOf(0), hostOf(1))
				testkit.Advance(time.Minute)
				requestAll(t, "the fully connected member", c.Node(2), "user", time.Second)
				if now := c.Node(2).View(); len(now.Hosts("user")) != len(before.Hosts("user")) {
					t.Errorf("the view changed from %v to %v", before, now)
				}
			}, testkit.WithKinds(l.kind("user")), testkit.WithLookup(lookup), secured(t, valid))
		})
	}
}

// Whatever prevents a node from joining, the cause appears within 5 seconds in the Join
// error and in the logs on both sides.
func TestReach_JoinReportsCause(t *testing.T) {
	expired := func(node int) time.Duration {
		if node == 2 {
			return -time.Minute
		}
		return time.Hour
	}
	plain := testkit.WithConfig(func(node int, c *cluster.Config) *cluster.Config {
		if node == 2 {
			d := *c
			d.Remote = c.Remote.With(remote.WithTLS(nil))
			return &d
		}
		return c
	})
	for _, row := range []struct {
		name         string
		silent       bool
		opts         []testkit.ClusterOption
		join, others string // expected in the Join error (a regexp) and in the members' log
	}{
		{"no answer", true, nil, "no answer|no response|reports: deadline exceeded", "no response"},
		{"expired certificate", false, []testkit.ClusterOption{secured(t, expired)}, "expired", "certificate has expired"},
		{"plaintext against TLS", false, []testkit.ClusterOption{secured(t, func(int) time.Duration { return time.Hour }), plain}, "TLS", "TLS"},
	} {
		if !soak.Long() && row.opts != nil {
			continue // handshakes take seconds of CPU time
		}
		for name, lookup := range map[string]cluster.IdentityLookup{"strict": partition.New(), "eventual": disthash.New()} {
			t.Run(row.name+", "+name, func(t *testing.T) {
				s, out := &shut{silent: row.silent}, new(logs)
				testkit.Run(t, 2, func(t *testing.T, c *testkit.Cluster) {
					if row.silent {
						s.close(2)
					}
					assert.Regexp(t, row.join, c.New().Join(within(t, 5*time.Second)))
					if lines := out.lines("level=WARN", "peer=10.0.0.3", row.others); len(lines) == 0 {
						t.Errorf("the members did not log the cause; warnings: %q", out.lines("level=WARN"))
					}
					if lines := out.lines("level=WARN", "peer=10.0.0.1", "cause="); len(lines) == 0 {
						t.Errorf("the joining node did not log the cause; warnings: %q", out.lines("level=WARN"))
					}
				}, append(row.opts, testkit.WithKinds(newRecorder().kind("user")), testkit.WithLookup(lookup), behind(s), testkit.WithClusterLogger(out.logger()))...)
			})
		}
	}
}
