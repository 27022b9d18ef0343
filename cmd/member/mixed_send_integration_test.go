//go:build integration

package main

import (
	"context"
	"fmt"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/internal/release"
	"github.com/protocluster/workshop/internal/ports"
)

// Each member is replaced at its own address, so a sender must notice that its host has lost their session.
func TestService_MixedVersionsPassOneWayMessages(t *testing.T) {
	old, current := buildService(t, release.Latest(t, checkout), "tally"), buildService(t, checkout, "tally")
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()

	store, api, peer := filepath.Join(t.TempDir(), "tally.db"), ports.Reserve(t, 2), ports.Reserve(t, 2)
	var members [2]*process
	replace := func(i int, program string) {
		if members[i] != nil {
			members[i].Stop(ctx)
		}
		members[i] = launch(t, fmt.Sprint("member ", i), program, "-provider=database", "-store", store,
			"-address", fmt.Sprint("127.0.0.1:", peer[i]), "-api", fmt.Sprint("127.0.0.1:", api[i]))
		members[i].awaitLog(ctx, "up")
	}
	replace(0, old)
	replace(1, old)

	sent := 0
	for _, step := range []struct {
		member  int
		program string
	}{{0, current}, {1, current}, {1, old}, {0, old}} {
		replace(step.member, step.program)
		for _, port := range api {
			sent += 20
			require.Equal(t, fmt.Sprintf("map[{Received:%d Misplaced:0}:12] <nil>", sent), post(ctx, t, port, "/round"))
		}
	}
}
