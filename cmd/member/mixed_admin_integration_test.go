//go:build integration

package main

import (
	"context"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/internal/release"
	"github.com/protocluster/workshop/internal/ports"
)

func TestService_MixedVersionsSayWhatAdminCannotDo(t *testing.T) {
	const old, current = 0, 1
	programs := [2]string{buildService(t, release.Latest(t, checkout), "tally"), buildService(t, checkout, "tally")}
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()

	store, api, peer := filepath.Join(t.TempDir(), "tally.db"), ports.Reserve(t, 2), ports.Reserve(t, 2)
	for i, name := range []string{"old", "current"} {
		launch(t, name, programs[i], "-store", store, "-address", fmt.Sprint("127.0.0.1:", peer[i]),
			"-api", fmt.Sprint("127.0.0.1:", api[i])).awaitLog(ctx, "up")
	}
	admin := func(at int, args ...string) string {
		args = append([]string{"admin", "-at", fmt.Sprint("127.0.0.1:", peer[at])}, args...)
		out, _ := exec.CommandContext(ctx, programs[current], args...).CombinedOutput()
		return string(out)
	}
	require.Equal(t, "map[{Received:20 Misplaced:0}:12] <nil>", post(ctx, t, api[current], "/round"))

	assert.Contains(t, admin(current, "members"), "old runs an older version")
	assert.Contains(t, admin(old, "members"), "2 members in cluster")
	assert.Contains(t, admin(old, "deactivate", "tally/0"), "does not support this command")
	for i := range 12 {
		id := fmt.Sprint("tally/", i)
		want := "Deactivated " + id + " on current."
		if strings.Contains(admin(current, "where", id), "\non old (") {
			assert.Contains(t, admin(current, "inspect", id), "not compared with its row, because old runs an older version")
			want = id + " is still active on old, which runs an older version"
		}
		assert.Contains(t, admin(current, "deactivate", id), want)
	}
	assert.Equal(t, "map[{Received:40 Misplaced:0}:12] <nil>", post(ctx, t, api[old], "/round"))
}
