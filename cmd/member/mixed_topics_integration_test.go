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

// The subscriptions of grains pass between the versions when a topic moves, and through the store when every member has stopped.
func TestService_MixedVersionsKeepSubscriptions(t *testing.T) {
	old, current := buildService(t, release.Latest(t, checkout), "news"), buildService(t, checkout, "news")
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()

	store, api, peer := filepath.Join(t.TempDir(), "news.db"), ports.Reserve(t, 3), ports.Reserve(t, 3)
	var members [3]*process
	start := func(i int, program string) {
		members[i] = launch(t, fmt.Sprint("member ", i), program, "-provider=database", "-store", store,
			"-address", fmt.Sprint("127.0.0.1:", peer[i]), "-api", fmt.Sprint("127.0.0.1:", api[i]))
		members[i].awaitLog(ctx, "up")
	}
	expect := func(i int, action string, readers int) {
		t.Helper()
		require.Equal(t, fmt.Sprint(readers, " <nil>"), post(ctx, t, api[i], "/"+action))
	}

	start(0, old)
	start(1, current)
	expect(1, "subscribe", 12)
	start(2, current)
	expect(2, "unsubscribe", 8)
	members[1].Stop(ctx)
	expect(0, "publish", 8)
	members[0].Stop(ctx)
	expect(2, "publish", 8)

	start(0, old) // a rollback
	expect(0, "publish", 8)
	members[2].Stop(ctx)
	members[0].Stop(ctx)
	start(0, old)
	expect(0, "publish", 8)

	start(1, current)
	members[0].Stop(ctx)
	expect(1, "publish", 8)
}
