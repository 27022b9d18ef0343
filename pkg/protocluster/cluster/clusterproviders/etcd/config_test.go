package etcd_test

import (
	"os"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/etcd"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/internal/storetest"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
)

func writeFile(t *testing.T, path, text string) {
	t.Helper()
	require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
}

func TestCheck(t *testing.T) {
	missing := t.TempDir() + "/missing"
	rows := []struct {
		name   string
		config etcd.Config
		env    map[string]string
		errs   []string
	}{
		{name: "nothing"},
		{name: "endpoints", config: etcd.Config{Endpoints: []string{"10.0.0.1:2379", "etcd-2:2379"}}},
		{name: "URLs", config: etcd.Config{Endpoints: []string{"https://etcd-1:2379", "https://etcd-2:2379"}}},
		{name: "a prefix with a leading slash", config: etcd.Config{Prefix: "/a/b"}},
		{name: "no port", config: etcd.Config{Endpoints: []string{"10.0.0.1"}}, errs: []string{`"10.0.0.1" is neither host:port`}},
		{name: "an unsupported scheme", config: etcd.Config{Endpoints: []string{"unix:///run/etcd"}}, errs: []string{`"unix:///run/etcd" is neither`}},
		{
			name: "mixed schemes", config: etcd.Config{Endpoints: []string{"http://a:1", "https://b:1"}},
			errs: []string{"use different schemes"},
		},
		{name: "in the environment", env: map[string]string{"ETCDCTL_ENDPOINTS": "a:1,b"}, errs: []string{`"b" is neither host:port`}},
		{name: "slashes", config: etcd.Config{Prefix: "a//b/"}, errs: []string{`write it as "a/b"`}},
		{name: "a user without a password", config: etcd.Config{Username: "shop"}, errs: []string{`"shop" has no password`}},
		{name: "a password without a user", config: etcd.Config{Password: "x"}, errs: []string{"without a username"}},
		{name: "a user in the environment", env: map[string]string{"ETCDCTL_USER": "shop:x"}},
		{name: "no password file", config: etcd.Config{Username: "shop", PasswordFile: missing}, errs: []string{missing}},
		{name: "missing CA file", env: map[string]string{"ETCDCTL_CACERT": missing}, errs: []string{"ETCDCTL_CACERT", missing}},
		{name: "no certificate", env: map[string]string{"ETCDCTL_CERT": missing}, errs: []string{"ETCDCTL_CERT and ETCDCTL_KEY", missing}},
		{
			name: "several errors", config: etcd.Config{Endpoints: []string{"x"}, Prefix: "/a/", Username: "shop"},
			errs: []string{"host:port", "slash", "password"},
		},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			for k, v := range row.env {
				t.Setenv(k, v)
			}
			provider := etcd.New(etcd.WithConfig(row.config))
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
