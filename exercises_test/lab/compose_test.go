//go:build integration

package lab_test

import (
	"archive/tar"
	"bytes"
	"fmt"
	"testing"
	"time"

	"github.com/ory/dockertest/v3/docker"
	"github.com/stretchr/testify/require"
)

// By default, a Consul server refuses to start on data that it last used over a week ago.
func TestCompose_StartsAfterLongBreak(t *testing.T) {
	t.Setenv("LAB_USERS", "200")
	l := open(t)
	l.compose(t, "up", "--detach", "--no-build")
	l.compose(t, "stop")

	metadata := fmt.Appendf(nil, `{"last_seen_unix":%d}`, time.Now().AddDate(-1, 0, 0).Unix())
	var archive bytes.Buffer
	w := tar.NewWriter(&archive)
	require.NoError(t, w.WriteHeader(&tar.Header{Name: "server_metadata.json", Mode: 0o600, Uid: 100, Gid: 1000, Size: int64(len(metadata))}))
	_, err := w.Write(metadata)
	require.NoError(t, err)
	require.NoError(t, w.Close())
	require.NoError(t, l.engine.Client.UploadToContainer(l.engine.container(t, "consul"),
		docker.UploadToContainerOptions{InputStream: &archive, Path: "/consul/data", Context: t.Context()}))

	l.compose(t, "up", "--detach", "--no-build") // waits until Consul and the members are healthy
}
