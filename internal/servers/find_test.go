//go:build unix

package servers_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/internal/servers"
)

func TestFind_SearchOrder(t *testing.T) {
	root := t.TempDir()
	create := func(name string) string {
		t.Helper()
		path := filepath.Join(root, name)
		require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o700))
		require.NoError(t, os.WriteFile(path, nil, 0o700))
		return path
	}
	expect := func(want string) {
		t.Helper()
		got, err := servers.Find("kube-apiserver")
		require.NoError(t, err)
		assert.Equal(t, want, got)
	}
	t.Chdir(filepath.Dir(create("pkg/file")))
	t.Setenv("KUBE_APISERVER_BIN", "")
	t.Setenv("PATH", filepath.Join(root, "path"))
	_, err := servers.Find("kube-apiserver")
	require.EqualError(t, err, `kube-apiserver not found; run "make kube-apiserver" or set KUBE_APISERVER_BIN`)

	expect(create("pkg/.bin/kube-apiserver")) // outside a module
	create("go.mod")
	expect(create(".bin/kube-apiserver"))
	expect(create("path/kube-apiserver"))
	t.Setenv("KUBE_APISERVER_BIN", "/opt/server")
	expect("/opt/server")
}
