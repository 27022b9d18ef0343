package etcd_test

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"net/http/httptest"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/etcd"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/internal/storetest"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// The provider takes its client certificate and CA from etcdctl's environment variables.
func TestTLS_AsForEtcdctl(t *testing.T) {
	server := httptest.NewTLSServer(nil) // has a certificate for example.com
	server.Close()
	pair, dir := server.TLS.Certificates[0], t.TempDir()
	key, err := x509.MarshalPKCS8PrivateKey(pair.PrivateKey)
	require.NoError(t, err)
	writeFile(t, dir+"/cert", "\ufeff"+string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: pair.Certificate[0]})))
	writeFile(t, dir+"/key", "\ufeff"+string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})))
	demanding := &tls.Config{Certificates: server.TLS.Certificates, ClientAuth: tls.RequireAnyClientCert}

	network := testkit.NewNetwork()
	serve(t, network, grpc.Creds(credentials.NewTLS(demanding)))
	read := func() error {
		store := open(t, storetest.Node{Name: "shop", Over: network.Host("node"), Log: new(storetest.Journal)},
			etcd.WithEndpoints("https://example.com:2379"))
		defer store.Close(t.Context())
		_, err := store.Read((&fixture{T: t}).within(5 * time.Second))
		return err
	}
	t.Setenv("ETCDCTL_CERT", dir+"/cert")
	t.Setenv("ETCDCTL_KEY", dir+"/key")
	assert.ErrorContains(t, read(), "certificate signed by unknown authority")
	t.Setenv("ETCDCTL_USER", "shop:secret")
	assert.ErrorContains(t, read(), "certificate signed by unknown authority", "logging in must not hide the cause")
	t.Setenv("ETCDCTL_CACERT", dir+"/cert")
	require.NoError(t, read())
}

func TestTLS_FollowsTheFiles(t *testing.T) {
	dir := t.TempDir()
	files := storetest.TLSFiles{CA: dir + "/ca", Certificate: dir + "/cert", Key: dir + "/key"}
	t.Setenv("ETCDCTL_CACERT", files.CA)
	t.Setenv("ETCDCTL_CERT", files.Certificate)
	t.Setenv("ETCDCTL_KEY", files.Key)
	synctest.Test(t, func(t *testing.T) {
		network := testkit.NewNetwork()
		var server *fake
		restart := func(config *tls.Config) {
			if server != nil {
				server.stop()
			}
			server = serve(t, network, grpc.Creds(credentials.NewTLS(config)))
			testkit.Advance(2 * time.Second)
		}

		node := storetest.Node{Name: "shop", Over: network.Host("node"), Log: new(storetest.Journal)}
		store := sync.OnceValue(func() cluster.Store { return open(t, node, etcd.WithEndpoints("example.com:2379")) })
		storetest.TestRenewal(t, files, "example.com", restart, func() error {
			_, err := store().Read((&fixture{T: t}).within(5 * time.Second))
			return err
		})
		require.NoError(t, store().Close(t.Context()))
		assert.Equal(t, 4, node.Log.Lines("failed to load the changed TLS files"), "one warning for each broken state of the files")
	})
}

// As for etcdctl, an http URL takes precedence over the variables.
func TestTLS_NotForHTTP(t *testing.T) {
	ca := t.TempDir() + "/ca"
	writeFile(t, ca, storetest.NewCertificate(t, "example.com").PEM)
	t.Setenv("ETCDCTL_CACERT", ca)
	synctest.Test(t, func(t *testing.T) {
		network := testkit.NewNetwork()
		serve(t, network)
		store := open(t, storetest.Node{Name: "shop", Over: network.Host("node"), Log: new(storetest.Journal)},
			etcd.WithEndpoints("http://example.com:2379"))
		defer store.Close(t.Context())
		_, err := store.Read((&fixture{T: t}).within(5 * time.Second))
		require.NoError(t, err)
	})
}
