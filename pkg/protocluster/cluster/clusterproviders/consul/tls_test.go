package consul_test

import (
	"crypto/tls"
	"io"
	"log"
	"net/http"
	"path/filepath"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/consul"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/consul/consultest"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/internal/storetest"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

func TestTLS_FollowsTheFiles(t *testing.T) {
	for _, variable := range []string{"CONSUL_CACERT", "CONSUL_CAPATH"} {
		t.Run(variable, func(t *testing.T) {
			authorities, dir := t.TempDir(), t.TempDir()
			files := storetest.TLSFiles{CA: filepath.Join(authorities, "ca"), Certificate: dir + "/cert", Key: dir + "/key"}
			t.Setenv(variable, map[string]string{"CONSUL_CACERT": files.CA, "CONSUL_CAPATH": authorities}[variable])
			t.Setenv("CONSUL_CLIENT_CERT", files.Certificate)
			t.Setenv("CONSUL_CLIENT_KEY", files.Key)
			synctest.Test(t, func(t *testing.T) { followFiles(t, files) })
		})
	}
}

func followFiles(t *testing.T, files storetest.TLSFiles) {
	t.Helper()
	network := testkit.NewNetwork()
	server := new(http.Server)
	var serving sync.WaitGroup
	stop := func() {
		_ = server.Close()
		serving.Wait()
		testkit.Advance(time.Second)
	}
	defer stop()
	restart := func(config *tls.Config) {
		stop()
		listener, err := network.Host("consul").Listen(t.Context(), ":8501")
		require.NoError(t, err)
		server = &http.Server{Handler: consultest.NewServer(), ErrorLog: log.New(io.Discard, "", 0)}
		serving.Go(func() { _ = server.Serve(tls.NewListener(listener, config)) })
	}

	node := storetest.Node{Name: "shop", Over: network.Host("node"), Log: new(storetest.Journal)}
	store := sync.OnceValue(func() cluster.Store { return open(t, node, consul.WithAddress("https://consul:8501")) })
	storetest.TestRenewal(t, files, "consul", restart, func() error {
		_, err := store().Read(t.Context())
		return err
	})
	require.NoError(t, store().Close(t.Context()))
	assert.Equal(t, 4, node.Log.Lines("failed to load the changed TLS files"), "one warning for each broken state of the files")
}
