package kubernetes_test

import (
	"encoding/pem"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/internal/storetest"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/kubernetes"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
)

func TestCheck(t *testing.T) {
	missing, empty := filepath.Join(t.TempDir(), "missing"), t.TempDir()
	pod := map[string]string{"KUBERNETES_SERVICE_HOST": "10.0.0.1", "KUBERNETES_SERVICE_PORT": "443"}
	account := t.TempDir()
	server := httptest.NewTLSServer(nil)
	server.Close()
	for name, text := range map[string]string{
		"token": "x", "namespace": "rooms\n", "ca.crt": string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})),
	} {
		require.NoError(t, os.WriteFile(filepath.Join(account, name), []byte(text), 0o600))
	}
	rows := []struct {
		name   string
		config kubernetes.Config
		more   []kubernetes.Option
		env    map[string]string
		errs   []string
	}{
		{name: "not running in a pod", errs: []string{"not running in a pod", "KUBERNETES_SERVICE_HOST", "kubectl proxy"}},
		{name: "in a pod", env: pod, more: []kubernetes.Option{kubernetes.WithAccount(account)}},
		{name: "in a pod without an account", env: pod, more: []kubernetes.Option{kubernetes.WithAccount(empty)}, errs: []string{"ca.crt", "token"}},
		{name: "a URL", config: kubernetes.Config{Server: "https://10.0.0.1:6443/"}},
		{name: "not a URL", config: kubernetes.Config{Server: "10.0.0.1:6443"}, errs: []string{`"10.0.0.1:6443" is not a URL; use the form https://`}},
		{name: "a namespace", config: kubernetes.Config{Server: "http://x", Namespace: "Team A"}, errs: []string{`"Team A" is invalid`}},
		{name: "no token file", config: kubernetes.Config{Server: "http://x", TokenFile: missing}, errs: []string{missing}},
		{
			name: "several errors", config: kubernetes.Config{Server: "x", Namespace: "-", TokenFile: missing},
			errs: []string{"is not a URL", "is invalid", missing},
		},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			for k, v := range row.env {
				t.Setenv(k, v)
			}
			provider := kubernetes.New(append([]kubernetes.Option{kubernetes.WithConfig(row.config)}, row.more...)...)
			err := provider.Check(t.Context(), remote.TCP{})
			_, opened := provider.OpenStore(storetest.Node{Name: "shop", Over: remote.TCP{}, Log: new(storetest.Journal)})
			assert.Equal(t, err, opened, "OpenStore and Check must report the same errors")
			if row.errs == nil {
				require.NoError(t, err)
			}
			for _, want := range row.errs {
				assert.ErrorContains(t, err, want)
			}
		})
	}
}

func TestWithNamespace(t *testing.T) {
	var path atomic.Value
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		path.Store(r.URL.Path)
		w.WriteHeader(http.StatusForbidden)
	}))
	defer server.Close()
	provider := kubernetes.New(kubernetes.WithConfig(kubernetes.Config{Server: server.URL}), kubernetes.WithNamespace("team"))
	store, err := provider.OpenStore(storetest.Node{Name: "shop", Over: remote.TCP{}, Log: new(storetest.Journal)})
	require.NoError(t, err)
	defer store.Close(t.Context())
	_, err = store.Read(t.Context())
	require.Error(t, err)
	assert.Contains(t, path.Load(), "/api/v1/namespaces/team/configmaps")
}
